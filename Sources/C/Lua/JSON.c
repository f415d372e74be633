// The system's cjson under a script's limits. Its buffers come from malloc, and leak if Lua runs out of memory meanwhile. So each
// call is priced before it begins, and no allocation is refused while it runs.

#include "State.h"

// After Lua's headers, which it needs and does not include.
#include <lua5.1/lua-cjson.h>

enum { deepest_json = 1000, large_buffer = 64 * 1024, bytes_per_number = 32, bytes_per_entry = 96, few_entries = 32 };

static void require_room(lua_State *L, double bytes) {
    ScriptState *state = state_of(L);
    if (state->held + bytes > state->ceiling) script_stop(L, ScriptOutcomeOutOfMemory);
}

/// Calls the library's function on the value on top of the stack, with no ceiling on memory. Leaves its result, or its error.
static bool try_unrefused(lua_State *L) {
    ScriptState *state = state_of(L);
    lua_pushvalue(L, lua_upvalueindex(2));
    lua_insert(L, -2);
    size_t ceiling = state->ceiling;
    state->ceiling = SIZE_MAX;
    int status = lua_pcall(L, 1, 1, 0);
    state->ceiling = ceiling;
    require_room(L, 0);
    return status == 0;
}

static int call_unrefused(lua_State *L) { return try_unrefused(L) ? 1 : luaL_error(L, "%s", lua_tostring(L, -1)); }

/// Adds the encoded length of the value on top of the stack, or more. A shared table counts each time, as it is encoded each time.
static void measure(lua_State *L, int depth, double *bytes) {
    if (lua_type(L, -1) == LUA_TSTRING) {
        size_t length;
        const unsigned char *text = (const unsigned char *)lua_tolstring(L, -1, &length);
        script_charge(L, 4 + length / 2);
        size_t encoded = length + 3;
        for (size_t at = 0; at < length; at++) {
            encoded += text[at] < ' ' || text[at] == 127 ? 5 : text[at] == '"' || text[at] == '\\' || text[at] == '/';
        }
        *bytes += encoded;
    } else {
        script_charge(L, 2 * steps_per_value);
        *bytes += bytes_per_number;
    }
    require_room(L, *bytes);
    if (!lua_istable(L, -1)) return;
    if (depth > deepest_json || !lua_checkstack(L, 4)) luaL_error(L, "Cannot serialise, excessive nesting (%d)", depth);
    for (lua_pushnil(L); lua_next(L, -2);) {
        measure(L, depth + 1, bytes);
        lua_pop(L, 1);
        if (!lua_istable(L, -1)) measure(L, depth + 1, bytes);
    }
}

static int encode(lua_State *L) {
    luaL_argcheck(L, lua_gettop(L) == 1, 1, "expected 1 argument");
    double bytes = 0;
    measure(L, 1, &bytes);
    if (bytes > large_buffer) state_of(L)->is_json_stale = true;
    return call_unrefused(L);
}

/// Pushes a table with all strings of a JSON text. Strings whose hashes collide take quadratic time to look up, and the library cannot
/// be stopped. So the same lookups are made here first, under the clock.
static void push_strings(lua_State *L, const char *text, size_t length) {
    lua_newtable(L);
    int count = 0;
    for (size_t at = 0; at < length; at++) {
        if (text[at] != '"') continue;
        size_t start = at++;
        bool has_escapes = false;
        for (; at < length && text[at] != '"'; at++) {
            if (text[at] == '\\') has_escapes = true, at++;
        }
        if (at >= length) return;
        script_charge(L, steps_per_value);
        if (has_escapes) lua_pushlstring(L, text + start, at + 1 - start);
        else lua_pushlstring(L, text + start + 1, at - 1 - start);
        // The library will stop at a malformed string too.
        bool is_valid = !has_escapes || try_unrefused(L);
        lua_rawseti(L, -2, ++count);
        if (!is_valid) return;
    }
}

static int decode(lua_State *L) {
    luaL_argcheck(L, lua_gettop(L) == 1, 1, "expected 1 argument");
    size_t length, entries = 0;
    const char *text = luaL_checklstring(L, 1, &length);
    script_charge(L, length);
    for (size_t at = 0; at < length; at++) entries += text[at] == '{' || text[at] == '[' || text[at] == ',';
    require_room(L, length + (double)entries * bytes_per_entry);
    if (entries > few_entries) push_strings(L, text, length);
    lua_pushvalue(L, 1);
    return call_unrefused(L);
}

static int configure(lua_State *L) {
    state_of(L)->is_json_stale = true;
    return script_original(L);
}

/// Each hole in an array is encoded as null, and `measure` does not count holes.
static int configure_sparse_arrays(lua_State *L) {
    lua_Integer ratio = luaL_optinteger(L, 2, 2);
    luaL_argcheck(L, ratio >= 1 && ratio <= 10, 2, "expected integer between 1 and 10");
    luaL_argcheck(L, luaL_optinteger(L, 3, 10) <= 10, 3, "expected integer between 0 and 10");
    return configure(L);
}

void script_push_json(lua_State *L) {
    lua_pushcfunction(L, luaopen_cjson);
    lua_call(L, 0, 1);
    // Another instance would have no wrappers.
    lua_pushnil(L);
    lua_setfield(L, -2, "new");
    script_wrap(L, (luaL_Reg[]){
        {"encode", encode}, {"decode", decode}, {"encode_sparse_array", configure_sparse_arrays},
        {"encode_max_depth", configure}, {"decode_max_depth", configure}, {"encode_number_precision", configure},
        {"encode_keep_buffer", configure}, {"encode_invalid_numbers", configure}, {"decode_invalid_numbers", configure}, {0}});
    state_of(L)->is_json_stale = false;
}
