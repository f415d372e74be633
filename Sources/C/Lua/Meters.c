// Charges for the loops in Lua's libraries, which the instruction hook does not see. Allocations do not tell of them either: a string
// that exists already is built again, and then not allocated.

#include "State.h"

enum { steps_per_element = 4 };

static double length_of(lua_State *L, int index) { return lua_type(L, index) == LUA_TSTRING ? lua_objlen(L, index) : 0; }

/// For a function whose work is proportional to its results.
static int by_results(lua_State *L) {
    int count = script_original(L);
    script_charge(L, count + (count == 1 ? length_of(L, -1) / 4 : 0));
    return count;
}

/// For a function that reads all of its arguments, and may parse or print numbers.
static int by_arguments(lua_State *L) {
    double steps = 0;
    for (int index = lua_gettop(L); index > 0; index--) steps += steps_per_value + length_of(L, index) / 2;
    script_charge(L, steps);
    return script_original(L);
}

/// For a function that takes the time of many instructions, whatever its arguments.
static int by_call(lua_State *L) {
    script_charge(L, 3 * steps_per_value);
    return script_original(L);
}

static double range_of(lua_State *L, int first_argument) {
    luaL_checktype(L, 1, LUA_TTABLE);
    double first = luaL_optint(L, first_argument, 1);
    return luaL_optint(L, first_argument + 1, (int)lua_objlen(L, 1)) - first + 1;
}

/// Lua's own count of the results can overflow.
static int unpack(lua_State *L) {
    return range_of(L, 2) > LUAI_MAXCSTACK ? luaL_error(L, "too many results to unpack") : by_results(L);
}

static int repeat(lua_State *L) {
    size_t length;
    luaL_checklstring(L, 1, &length);
    double times = luaL_checkint(L, 2);
    if (times * length > state_of(L)->byte_limit) script_stop(L, ScriptOutcomeOutOfMemory);
    script_charge(L, times * (length + 1) / 4);
    return script_original(L);
}

static int concatenate(lua_State *L) {
    script_charge(L, range_of(L, 3) * steps_per_value);
    return by_results(L);
}

static int remove_element(lua_State *L) {
    luaL_checktype(L, 1, LUA_TTABLE);
    int position = luaL_optint(L, 2, 0);
    if (position > 0) script_charge(L, 2 * ((double)lua_objlen(L, 1) - position));
    return script_original(L);
}

static int by_length(lua_State *L) {
    luaL_checktype(L, 1, LUA_TTABLE);
    script_charge(L, (double)lua_objlen(L, 1) * steps_per_element);
    return script_original(L);
}

static int by_entries(lua_State *L) {
    luaL_checktype(L, 1, LUA_TTABLE);
    for (lua_pushnil(L); lua_next(L, 1); lua_pop(L, 1)) script_charge(L, 2 * steps_per_element);
    return script_original(L);
}

static int compare(lua_State *L) {
    script_charge(L, 2 * steps_per_element + length_of(L, 1) / bytes_per_step);
    if (lua_isnil(L, lua_upvalueindex(1))) {
        lua_pushboolean(L, lua_lessthan(L, 1, 2));
    } else {
        lua_pushvalue(L, lua_upvalueindex(1));
        lua_insert(L, 1);
        lua_call(L, 2, 1);
    }
    return 1;
}

/// Counts each comparison, since some orders take Lua's quicksort quadratic time.
static int sort(lua_State *L) {
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 2);
    if (!lua_isnil(L, 2)) luaL_checktype(L, 2, LUA_TFUNCTION);
    lua_pushcclosure(L, compare, 1);
    return script_original(L);
}

/// `create` returns the coroutine, and `wrap` a function that has it as its upvalue.
static int make_coroutine(lua_State *L) {
    script_original(L);
    int made = lua_gettop(L);
    if (lua_isfunction(L, made)) lua_getupvalue(L, made, 1);
    script_watch_coroutine(lua_tothread(L, -1));
    lua_settop(L, made);
    return 1;
}

void script_meter_coroutines(lua_State *L) {
    script_wrap(L, (luaL_Reg[]){{"create", make_coroutine}, {"wrap", make_coroutine}, {0}});
}

void script_meter_base(lua_State *L) {
    script_wrap(L, (luaL_Reg[]){
        {"unpack", unpack}, {"tonumber", by_arguments}, {"error", by_arguments}, {"tostring", by_call},
        {"xpcall", by_call}, {0}});
}

void script_meter_strings(lua_State *L) {
    script_wrap(L, (luaL_Reg[]){
        {"rep", repeat}, {"sub", by_results}, {"byte", by_results}, {"lower", by_results}, {"upper", by_results},
        {"reverse", by_results}, {"format", by_arguments}, {0}});
}

void script_meter_tables(lua_State *L) {
    script_wrap(L, (luaL_Reg[]){
        {"concat", concatenate}, {"remove", remove_element}, {"sort", sort}, {"foreachi", by_length},
        {"foreach", by_entries}, {"maxn", by_entries}, {0}});
}
