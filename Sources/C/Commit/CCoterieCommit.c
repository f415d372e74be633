#include "CCoterieCommit.h"

const char *coterie_commit(void) { return COTERIE_COMMIT; }
