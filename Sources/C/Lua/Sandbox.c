// What a script sees. Users share a state, so a script must reach no table that outlasts it: it gets empty views, whose metatables
// read from the real tables and refuse writes. The functions that bypass metatables refuse a view.

#include <string.h>

#include "State.h"

// After Lua's headers, which it needs and does not include.
#include <lua5.1/lua-bitop.h>

enum { steps_per_compiled_byte = 8 };

// Called in the wrapper's own frame, so that its errors name the function and the script's line. It finds its upvalue in first place.
int script_original(lua_State *L) { return lua_tocfunction(L, lua_upvalueindex(2))(L); }

void script_wrap(lua_State *L, const luaL_Reg *wrappers) {
    for (; wrappers->name; wrappers++) {
        lua_getfield(L, -1, wrappers->name);
        if (!lua_getupvalue(L, -1, 1)) lua_pushnil(L);
        lua_insert(L, -2);
        lua_pushcclosure(L, wrappers->func, 2);
        lua_setfield(L, -2, wrappers->name);
    }
}

static int refuse_write(lua_State *L) { return luaL_error(L, "Attempt to modify a readonly table"); }

void script_seal(lua_State *L) {
    script_enclose(L, "__index");
    lua_pushcfunction(L, refuse_write);
    lua_setfield(L, -2, "__newindex");
    lua_pushboolean(L, false);
    lua_setfield(L, -2, "__metatable");
    lua_newtable(L);
    lua_insert(L, -2);
    lua_setmetatable(L, -2);
}

static bool is_view(lua_State *L, int index) {
    if (!luaL_getmetafield(L, index, "__newindex")) return false;
    bool is_so = lua_tocfunction(L, -1) == refuse_write;
    lua_pop(L, 1);
    return is_so;
}

static int unless_view(lua_State *L) { return lua_istable(L, 1) && is_view(L, 1) ? refuse_write(L) : script_original(L); }

/// Scripts ask with `rawget(_G, name)` whether a global exists.
static int get_through_view(lua_State *L) {
    if (lua_istable(L, 1) && is_view(L, 1) && luaL_getmetafield(L, 1, "__index")) lua_replace(L, 1);
    return script_original(L);
}

static int refuse_global(lua_State *L) {
    const char *name = luaL_checkstring(L, 2);
    if (strcmp(name, "cmsgpack") == 0 || strcmp(name, "struct") == 0) {
        return luaL_error(L, "Coterie's scripts do not have the library '%s'; cjson and bit are available", name);
    }
    return luaL_error(L, "Script attempted to access nonexistent global variable '%s'", name);
}

typedef struct {
    const char *bytes;
    size_t count;
} Unread;

/// Gives the parser its text in pieces, and ends the text when the time is over: some programs take quadratic time to compile.
static const char *read_piece(lua_State *L, void *context, size_t *count) {
    enum { bytes_per_piece = 1 << 10 };
    Unread *unread = context;
    *count = script_is_late(state_of(L)) ? 0 : unread->count < bytes_per_piece ? unread->count : bytes_per_piece;
    unread->bytes += *count;
    unread->count -= *count;
    return unread->bytes - *count;
}

int script_load_text(lua_State *L, const char *text, size_t count, const char *name) {
    if (count > 0 && text[0] == LUA_SIGNATURE[0]) {
        lua_pushliteral(L, "bytecode is not accepted");
        return LUA_ERRSYNTAX;
    }
    // Lua's parser does not protect the name from the collector.
    lua_pushstring(L, name);
    int status = lua_load(L, read_piece, &(Unread){text, count}, name);
    // What was compiled of a text that ended early must not run.
    if (state_of(L)->stop == ScriptOutcomeOutOfTime) script_stop(L, ScriptOutcomeOutOfTime);
    lua_remove(L, -2);
    return status;
}

static int load_string(lua_State *L) {
    size_t count;
    const char *text = luaL_checklstring(L, 1, &count), *name = luaL_optstring(L, 2, text);
    script_charge(L, (double)count * steps_per_compiled_byte + strlen(name) / bytes_per_step);
    if (script_load_text(L, text, count, name) == 0) return 1;
    lua_pushnil(L);
    lua_insert(L, -2);
    return 2;
}

/// Gathers all pieces first, so that no script runs while the parser does.
static int load_pieces(lua_State *L) {
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_pushstring(L, luaL_optstring(L, 2, "=(load)"));
    lua_insert(L, 2);
    luaL_Buffer text;
    luaL_buffinit(L, &text);
    for (;;) {
        lua_pushvalue(L, 1);
        lua_call(L, 0, 1);
        if (!lua_isstring(L, -1) || lua_objlen(L, -1) == 0) break;
        script_charge(L, steps_per_value + lua_objlen(L, -1) / bytes_per_step);
        luaL_addvalue(&text);
    }
    lua_pop(L, 1);
    luaL_pushresult(&text);
    lua_replace(L, 1);
    return load_string(L);
}

/// As in Redis, `pcall` gives the text of an error table, which scripts from before Redis 7 expect.
static int call_protected(lua_State *L) {
    int count = script_original(L);
    if (lua_toboolean(L, 1)) return count;
    script_charge(L, 4 * steps_per_value + (lua_type(L, -1) == LUA_TSTRING ? lua_objlen(L, -1) / bytes_per_step : 0));
    if (lua_istable(L, -1) && script_push_field(L, "err", LUA_TSTRING)) lua_replace(L, -2);
    return count;
}

/// The collector's settings and counts are shared between scripts.
static int ignore_collector(lua_State *L) {
    lua_pushinteger(L, 0);
    return 1;
}

/// The library overruns its buffer when it negates the least width. It writes eight digits at most.
static int to_hex(lua_State *L) {
    if (!lua_isnoneornil(L, 2)) {
        lua_Number width = luaL_checknumber(L, 2);
        lua_pushnumber(L, width < -8 ? -8 : width <= 8 ? width : 8);
        lua_replace(L, 2);
    }
    return script_original(L);
}

static void open_library(lua_State *L, lua_CFunction open) {
    lua_pushcfunction(L, open);
    lua_pushliteral(L, "");
    lua_call(L, 1, 1);
}

static void remove_field(lua_State *L, const char *name) {
    lua_pushnil(L);
    lua_setfield(L, -2, name);
}

static void publish(lua_State *L, const char *name) {
    script_seal(L);
    lua_setglobal(L, name);
}

static void open_base(lua_State *L) {
    open_library(L, luaopen_base);
    const char *withheld[] = {"dofile", "loadfile", "print", "getfenv", "setfenv", "newproxy"};
    for (size_t index = 0; index < sizeof withheld / sizeof *withheld; index++) remove_field(L, withheld[index]);
    script_meter_base(L);
    script_wrap(L, (luaL_Reg[]){
        {"rawset", unless_view}, {"setmetatable", unless_view}, {"rawget", get_through_view},
        {"loadstring", load_string}, {"load", load_pieces}, {"pcall", call_protected},
        {"collectgarbage", ignore_collector}, {"gcinfo", ignore_collector}, {0}});
    lua_pop(L, 1);
    lua_getglobal(L, "coroutine");
    script_meter_coroutines(L);
    publish(L, "coroutine");
}

static void open_strings(lua_State *L) {
    open_library(L, luaopen_string);
    remove_field(L, "dump");
    script_meter_strings(L);
    script_meter_patterns(L);
    publish(L, "string");
    // `getmetatable('')` answers with this field instead of the metatable.
    lua_pushliteral(L, "");
    lua_getmetatable(L, -1);
    lua_getglobal(L, "string");
    script_enclose(L, "__index");
    script_seal(L);
    lua_setfield(L, -2, "__metatable");
    lua_pop(L, 2);
}

/// `table.insert` is the only function of its library that writes to an empty table.
static int insert_unless_view(lua_State *L) {
    if (lua_istable(L, 1) && is_view(L, 1)) return refuse_write(L);
    if (lua_istable(L, 1) && lua_gettop(L) == 3) script_charge(L, 2 * ((double)lua_objlen(L, 1) - luaL_checkint(L, 2)));
    return script_original(L);
}

void script_push_globals(lua_State *L) { lua_getfield(L, LUA_REGISTRYINDEX, "globals"); }

void script_open_sandbox(lua_State *L) {
    open_base(L);
    open_strings(L);
    open_library(L, luaopen_table);
    script_meter_tables(L);
    script_wrap(L, (luaL_Reg[]){{"insert", insert_unless_view}, {0}});
    publish(L, "table");
    open_library(L, luaopen_math);
    script_seed_math(L);
    publish(L, "math");
    open_library(L, luaopen_bit);
    script_wrap(L, (luaL_Reg[]){{"tohex", to_hex}, {0}});
    publish(L, "bit");
    script_push_json(L);
    publish(L, "cjson");
    script_push_redis(L);
    publish(L, "redis");

    lua_pushvalue(L, LUA_GLOBALSINDEX);
    lua_pushcfunction(L, refuse_global);
    script_enclose(L, "__index");
    lua_setmetatable(L, -2);
    lua_pushvalue(L, -1);
    lua_setfield(L, LUA_REGISTRYINDEX, "globals");
    script_seal(L);
    lua_pushvalue(L, -1);
    lua_setglobal(L, "_G");
    // Whatever is compiled from now on, also by `loadstring`, has the view as its environment.
    lua_replace(L, LUA_GLOBALSINDEX);
}
