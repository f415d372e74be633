// The table `redis`, with the error texts of Redis 7.0.

#include <stdio.h>
#include <string.h>

#include "State.h"

static void push_error(lua_State *L, const char *text) {
    lua_pushfstring(L, "ERR %s", text);
    script_enclose(L, "err");
}

static int raise_error(lua_State *L, const char *text) {
    push_error(L, text);
    return lua_error(L);
}

/// Hands the tape to the host, and pushes its answer.
static ScriptKind ask_host(lua_State *L, ScriptRequest request) {
    ScriptState *state = state_of(L);
    if (!state->host(state->context, request)) script_stop(L, ScriptOutcomeStoppedByHost);
    return script_push_value(L);
}

/// Pushes the answer to the command that the arguments spell. Returns false if the answer is an error.
static bool push_answer(lua_State *L) {
    int count = lua_gettop(L);
    script_charge(L, steps_per_command);
    if (count == 0) {
        push_error(L, "Please specify at least one argument for this redis lib call");
        return false;
    }
    script_clear(state_of(L));
    for (int index = 1; index <= count; index++) {
        if (lua_type(L, index) == LUA_TSTRING) {
            script_write_string(L, ScriptKindBulk, index);
        } else if (lua_type(L, index) == LUA_TNUMBER) {
            // Lua's own format keeps only 14 digits.
            char digits[32];
            size_t length = snprintf(digits, sizeof digits, "%.17g", lua_tonumber(L, index));
            script_write(L, (ScriptItem){.kind = ScriptKindBulk, .bytes = digits, .count = length});
        } else {
            push_error(L, "Lua redis lib command arguments must be strings or integers");
            return false;
        }
    }
    lua_settop(L, 0);
    return ask_host(L, state_of(L)->is_resp3 ? ScriptRequestCommand3 : ScriptRequestCommand2) != ScriptKindError;
}

static int call(lua_State *L) { return push_answer(L) ? 1 : lua_error(L); }

static int call_protected(lua_State *L) {
    push_answer(L);
    return 1;
}

static int digest(lua_State *L) {
    if (lua_gettop(L) != 1) return raise_error(L, "wrong number of arguments");
    script_clear(state_of(L));
    script_write_string(L, ScriptKindBulk, 1);
    script_charge(L, steps_per_command + (lua_isstring(L, 1) ? lua_objlen(L, 1) / 4 : 0));
    ask_host(L, ScriptRequestDigest);
    return 1;
}

static bool has_one_string(lua_State *L) {
    if (lua_gettop(L) == 1 && lua_type(L, 1) == LUA_TSTRING) return true;
    push_error(L, "wrong number or type of arguments");
    return false;
}

static int status_reply(lua_State *L) {
    if (has_one_string(L)) script_enclose(L, "ok");
    return 1;
}

static int error_reply(lua_State *L) {
    if (!has_one_string(L)) return 1;
    script_charge(L, lua_objlen(L, 1) / 4);
    const char *text = lua_tostring(L, 1);
    if (text[0] == '-') text++;
    size_t length = strlen(text);
    while (length > 0 && (text[length - 1] == '\r' || text[length - 1] == '\n')) length--;
    // The first of several words is the error's kind.
    lua_pushstring(L, strchr(text, ' ') ? "" : "ERR ");
    lua_pushlstring(L, text, length);
    lua_concat(L, 2);
    script_enclose(L, "err");
    return 1;
}

static int set_protocol(lua_State *L) {
    if (lua_gettop(L) != 1) return raise_error(L, "redis.setresp() requires one argument.");
    lua_Integer version = lua_tointeger(L, 1);
    if (version != 2 && version != 3) return raise_error(L, "RESP version must be 2 or 3.");
    state_of(L)->is_resp3 = version == 3;
    return 0;
}

/// Writes nothing: a run that does not count must leave no trace.
static int check_log(lua_State *L) {
    if (lua_gettop(L) < 2) return raise_error(L, "redis.log() requires two arguments or more.");
    if (!lua_isnumber(L, 1)) return raise_error(L, "First argument must be a number (log level).");
    lua_Integer level = lua_tointeger(L, 1);
    return level < 0 || level > 3 ? raise_error(L, "Invalid debug level.") : 0;
}

/// Changes nothing: every write is replicated.
static int check_replication(lua_State *L) {
    if (lua_gettop(L) != 1) return raise_error(L, "redis.set_repl() requires two arguments.");
    if ((lua_tointeger(L, 1) & ~3) == 0) return 0;
    return raise_error(L, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
}

static int replicate_commands(lua_State *L) {
    lua_pushboolean(L, true);
    return 1;
}

void script_push_redis(lua_State *L) {
    static const struct {
        const char *name;
        int value;
    } constants[] = {
        {"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2}, {"LOG_WARNING", 3},
        {"REPL_NONE", 0}, {"REPL_AOF", 1}, {"REPL_SLAVE", 2}, {"REPL_REPLICA", 2}, {"REPL_ALL", 3},
        {"REDIS_VERSION_NUM", 0x07000F},
    };
    lua_newtable(L);
    luaL_register(L, NULL, (luaL_Reg[]){
        {"call", call}, {"pcall", call_protected}, {"sha1hex", digest}, {"status_reply", status_reply},
        {"error_reply", error_reply}, {"setresp", set_protocol}, {"log", check_log}, {"set_repl", check_replication},
        {"replicate_commands", replicate_commands}, {0}});
    for (size_t index = 0; index < sizeof constants / sizeof *constants; index++) {
        lua_pushinteger(L, constants[index].value);
        lua_setfield(L, -2, constants[index].name);
    }
    lua_pushliteral(L, "7.0.15");
    lua_setfield(L, -2, "REDIS_VERSION");
}
