// The tape on which values cross between Swift and Lua. Nothing here calls Lua, so Swift may call all of it.

#include <stdlib.h>
#include <string.h>

#include "State.h"

enum { kept_capacity = 64 * 1024 };

void script_clear(ScriptState *state) {
    if (state->tape.capacity > kept_capacity) {
        free(state->tape.bytes);
        state->tape.bytes = NULL;
        state->tape.capacity = 0;
    }
    state->tape.written = state->tape.read = 0;
    state->tape.has_overflowed = false;
}

static bool reserve(ScriptState *state, size_t size) {
    if (size > state->byte_limit) return false;
    if (size <= state->tape.capacity) return true;
    size_t capacity = size < state->byte_limit / 2 ? size * 2 : state->byte_limit;
    char *bytes = realloc(state->tape.bytes, capacity);
    if (!bytes) return false;
    state->tape.bytes = bytes;
    state->tape.capacity = capacity;
    return true;
}

bool script_put(ScriptState *state, ScriptItem item) {
    size_t end = state->tape.written + sizeof item + item.count;
    if (state->tape.has_overflowed || !reserve(state, end)) {
        state->tape.has_overflowed = true;
        return false;
    }
    char *place = state->tape.bytes + state->tape.written;
    memcpy(place, &item, sizeof item);
    if (item.count > 0) memcpy(place + sizeof item, item.bytes, item.count);
    state->tape.written = end;
    return true;
}

ScriptItem script_take(ScriptState *state) {
    ScriptItem item = {.kind = ScriptKindEnd};
    if (state->tape.read == state->tape.written) return item;
    const char *place = state->tape.bytes + state->tape.read;
    memcpy(&item, place, sizeof item);
    item.bytes = place + sizeof item;
    state->tape.read += sizeof item + item.count;
    return item;
}
