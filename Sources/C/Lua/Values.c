// Converts between the tape and Lua's values, by Redis' rules.

#include "State.h"

enum { slots_per_level = 8 };

void script_enclose(lua_State *L, const char *field) {
    lua_createtable(L, 0, 1);
    lua_insert(L, -2);
    lua_setfield(L, -2, field);
}

bool script_push_field(lua_State *L, const char *field, int type) {
    lua_pushstring(L, field);
    lua_rawget(L, -2);
    if (lua_type(L, -1) == type) return true;
    lua_pop(L, 1);
    return false;
}

static void charge_for(lua_State *L, ScriptItem item) {
    if (state_of(L)->tape.has_overflowed) script_stop(L, ScriptOutcomeOutOfMemory);
    script_charge(L, steps_per_value + item.count / bytes_per_step);
}

ScriptKind script_push_value(lua_State *L) {
    ScriptItem item = script_take(state_of(L));
    charge_for(L, item);
    luaL_checkstack(L, slots_per_level, "reply is nested too deeply");
    switch (item.kind) {
    case ScriptKindEnd: break;
    case ScriptKindNull:
        if (state_of(L)->is_resp3) lua_pushnil(L);
        else lua_pushboolean(L, false);
        break;
    case ScriptKindInteger: lua_pushnumber(L, (lua_Number)item.integer); break;
    case ScriptKindDouble:
        lua_pushnumber(L, item.real);
        script_enclose(L, "double");
        break;
    case ScriptKindBoolean: lua_pushboolean(L, item.integer != 0); break;
    case ScriptKindBigNumber:
        lua_pushlstring(L, item.bytes, item.count);
        script_enclose(L, "big_number");
        break;
    case ScriptKindBulk: lua_pushlstring(L, item.bytes, item.count); break;
    case ScriptKindStatus:
    case ScriptKindError:
        lua_pushlstring(L, item.bytes, item.count);
        script_enclose(L, item.kind == ScriptKindError ? "err" : "ok");
        break;
    case ScriptKindText:
        lua_pushlstring(L, item.bytes, item.count);
        script_enclose(L, "string");
        lua_pushliteral(L, "txt");
        lua_setfield(L, -2, "format");
        script_enclose(L, "verbatim_string");
        break;
    case ScriptKindArray:
        lua_newtable(L);
        for (int index = 1; script_push_value(L) != ScriptKindEnd; index++) lua_rawseti(L, -2, index);
        break;
    case ScriptKindSet:
    case ScriptKindMap:
        lua_newtable(L);
        while (script_push_value(L) != ScriptKindEnd) {
            if (item.kind == ScriptKindSet) lua_pushboolean(L, true);
            else if (script_push_value(L) == ScriptKindEnd) luaL_error(L, "reply has a key without a value");
            lua_rawset(L, -3);
        }
        script_enclose(L, item.kind == ScriptKindSet ? "set" : "map");
        break;
    }
    return item.kind;
}

void script_write(lua_State *L, ScriptItem item) {
    script_put(state_of(L), item);
    charge_for(L, item);
}

void script_write_string(lua_State *L, ScriptKind kind, int index) {
    ScriptItem item = {.kind = kind};
    item.bytes = lua_tolstring(L, index, &item.count);
    script_write(L, item);
}

static void write_mark(lua_State *L, ScriptKind kind) { script_write(L, (ScriptItem){.kind = kind}); }

static void write_integer(lua_State *L, lua_Number number) {
    // C leaves the conversion undefined out of range. Redis on x86-64 answers the least integer.
    int64_t integer = number >= -0x1p63 && number < 0x1p63 ? (int64_t)number : INT64_MIN;
    script_write(L, (ScriptItem){.kind = ScriptKindInteger, .integer = integer});
}

/// Writes a table that stands for a single value, such as `{ok = 'OK'}`. Returns false for any other table.
static bool write_tagged(lua_State *L) {
    if (script_push_field(L, "err", LUA_TSTRING)) script_write_string(L, ScriptKindError, -1);
    else if (script_push_field(L, "ok", LUA_TSTRING)) script_write_string(L, ScriptKindStatus, -1);
    else if (script_push_field(L, "double", LUA_TNUMBER))
        script_write(L, (ScriptItem){.kind = ScriptKindDouble, .real = lua_tonumber(L, -1)});
    else if (script_push_field(L, "big_number", LUA_TSTRING)) script_write_string(L, ScriptKindBigNumber, -1);
    else if (script_push_field(L, "verbatim_string", LUA_TTABLE) && script_push_field(L, "string", LUA_TSTRING))
        script_write_string(L, ScriptKindText, -1);
    else return false;
    return true;
}

static bool write_value(lua_State *L, int depth);

static bool write_aggregate(lua_State *L, int depth) {
    if (depth > state_of(L)->deepest) return false;
    bool is_map = script_push_field(L, "map", LUA_TTABLE);
    if (is_map || script_push_field(L, "set", LUA_TTABLE)) {
        write_mark(L, is_map ? ScriptKindMap : ScriptKindSet);
        for (lua_pushnil(L); lua_next(L, -2);) {
            lua_pushvalue(L, -2);
            if (!write_value(L, depth)) return false;
            if (!is_map) lua_pop(L, 1);
            else if (!write_value(L, depth)) return false;
        }
    } else {
        write_mark(L, ScriptKindArray);
        for (int index = 1; lua_rawgeti(L, -1, index), !lua_isnil(L, -1); index++) {
            if (!write_value(L, depth)) return false;
        }
    }
    write_mark(L, ScriptKindEnd);
    return true;
}

/// Pops a value that lies within `depth` aggregates. Returns false if it is nested too deeply.
static bool write_value(lua_State *L, int depth) {
    int top = lua_gettop(L);
    bool fits = lua_checkstack(L, slots_per_level);
    switch (fits ? lua_type(L, top) : LUA_TNIL) {
    case LUA_TSTRING: script_write_string(L, ScriptKindBulk, top); break;
    case LUA_TNUMBER: write_integer(L, lua_tonumber(L, top)); break;
    case LUA_TBOOLEAN:
        if (state_of(L)->is_resp3) script_write(L, (ScriptItem){.kind = ScriptKindBoolean, .integer = lua_toboolean(L, top)});
        else if (lua_toboolean(L, top)) write_integer(L, 1);
        else write_mark(L, ScriptKindNull);
        break;
    case LUA_TTABLE:
        script_charge(L, 4 * steps_per_value);
        if (write_tagged(L)) break;
        lua_settop(L, top);
        fits = write_aggregate(L, depth + 1);
        break;
    default: write_mark(L, ScriptKindNull);
    }
    lua_settop(L, top - 1);
    return fits;
}

void script_write_answer(lua_State *L) {
    script_clear(state_of(L));
    if (write_value(L, 0)) return;
    // The whole answer gives way: going on beside the deep part would take exponential time in a table that holds itself twice.
    script_clear(state_of(L));
    lua_pushliteral(L, "ERR reached lua stack limit");
    script_write_string(L, ScriptKindError, -1);
}
