#ifndef CCOTERIECOMMIT_H
#define CCOTERIECOMMIT_H

/// The commit that the program was built from; empty if that is not known.
const char *_Nonnull coterie_commit(void);

#endif
