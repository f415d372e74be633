// Charges for pattern matching. Lua's matcher backtracks and recurses without a bound, and cannot be interrupted. So each search is
// first rehearsed here, trying the same alternatives in the same order under the step counter. Lua alone produces the results.
//
// Rejected: a bound from the lengths of pattern and subject. It refuses ordinary patterns with four or five repetitions.

#include <ctype.h>
#include <string.h>

#include "State.h"

enum { deepest_match = 200, unclosed = -1, position_only = -2 };

typedef const unsigned char *Cursor;

typedef struct {
    lua_State *lua;
    Cursor begin, end;
    /// Where the last match ended.
    Cursor reached;
    /// Lua raises an error at the same point of its search, so the rehearsal ends there.
    bool is_malformed;
    int capture_count;
    struct {
        Cursor begin;
        ptrdiff_t length;
    } captures[LUA_MAXCAPTURES];
} Search;

static bool is_in_class(int byte, int letter) {
    static const char letters[] = "acdlpsuwx";
    static int (*const tests[])(int) = {isalpha, iscntrl, isdigit, islower, ispunct, isspace, isupper, isalnum, isxdigit};
    if (!isalpha(letter)) return byte == letter;
    const char *known = strchr(letters, tolower(letter));
    if (!known && tolower(letter) != 'z') return byte == letter;
    bool is_member = known ? tests[known - letters](byte) != 0 : byte == 0;
    return is_member == (islower(letter) != 0);
}

/// The length of the literal, class or set at the start of a pattern; 0 if it is cut off.
static size_t width_of(Cursor item) {
    if (item[0] == '%') return item[1] ? 2 : 0;
    if (item[0] != '[') return 1;
    size_t first = item[1] == '^' ? 2 : 1;
    for (size_t at = first; item[at]; at += item[at] == '%' && item[at + 1] ? 2 : 1) {
        if (item[at] == ']' && at > first) return at + 1;
    }
    return 0;
}

static bool admits(Search *search, Cursor item, size_t width, int byte) {
    script_charge(search->lua, 1 + width / 2);
    if (item[0] == '%') return is_in_class(byte, item[1]);
    if (item[0] != '[') return item[0] == '.' || item[0] == byte;
    bool is_negated = item[1] == '^', is_member = false;
    for (size_t at = is_negated ? 2 : 1, step; at < width - 1 && !is_member; at += step) {
        step = item[at] == '%' ? 2 : item[at + 1] == '-' && at + 2 < width - 1 ? 3 : 1;
        is_member = step == 2 ? is_in_class(byte, item[at + 1]) : item[at] <= byte && byte <= item[at + step - 1];
    }
    return is_member != is_negated;
}

static bool give_up(Search *search) { return search->is_malformed = true; }

static bool ends_search(Search *search, Cursor at, Cursor pattern, int depth);

static bool after_opening(Search *search, Cursor at, Cursor pattern, int depth) {
    if (search->capture_count == LUA_MAXCAPTURES) return give_up(search);
    bool is_position = pattern[1] == ')';
    search->captures[search->capture_count].begin = at;
    search->captures[search->capture_count++].length = is_position ? position_only : unclosed;
    if (ends_search(search, at, pattern + 1 + is_position, depth)) return true;
    search->capture_count -= 1;
    return false;
}

static bool after_closing(Search *search, Cursor at, Cursor pattern, int depth) {
    int index = search->capture_count - 1;
    while (index >= 0 && search->captures[index].length != unclosed) index--;
    if (index < 0) return give_up(search);
    search->captures[index].length = at - search->captures[index].begin;
    if (ends_search(search, at, pattern + 1, depth)) return true;
    search->captures[index].length = unclosed;
    return false;
}

/// The end of what `%bxy` matches, or null.
static Cursor skip_balanced(Search *search, Cursor at, int opener, int closer) {
    if (at == search->end || *at != opener) return NULL;
    Cursor next = at + 1;
    size_t open = 1;
    for (; open > 0 && next < search->end; next++) open += *next == closer ? -1 : *next == opener;
    script_charge(search->lua, (next - at) / 2);
    return open == 0 ? next : NULL;
}

/// The end of another copy of a capture, or null.
static Cursor skip_copy(Search *search, Cursor at, int index) {
    ptrdiff_t length = search->captures[index].length;
    if (length < 0 || length > search->end - at) return NULL;
    script_charge(search->lua, length / bytes_per_step);
    return memcmp(at, search->captures[index].begin, length) == 0 ? at + length : NULL;
}

/// Whether the rest of the pattern matches here, or is malformed.
static bool ends_search(Search *search, Cursor at, Cursor pattern, int depth) {
    if (++depth > deepest_match) luaL_error(search->lua, "pattern too complex");
    while (at) {
        script_charge(search->lua, 1);
        if (!pattern[0] || (pattern[0] == '$' && !pattern[1])) {
            search->reached = at;
            return !pattern[0] || at == search->end;
        }
        if (pattern[0] == '(') return after_opening(search, at, pattern, depth);
        if (pattern[0] == ')') return after_closing(search, at, pattern, depth);
        int escaped = pattern[0] == '%' ? pattern[1] : 0;
        if (escaped == 'b') {
            if (!pattern[2] || !pattern[3]) return give_up(search);
            at = skip_balanced(search, at, pattern[2], pattern[3]);
            pattern += 4;
            continue;
        }
        if (isdigit(escaped)) {
            int index = escaped - '1';
            if (index < 0 || index >= search->capture_count || search->captures[index].length == unclosed) return give_up(search);
            at = skip_copy(search, at, index);
            pattern += 2;
            continue;
        }
        Cursor item = escaped == 'f' ? pattern + 2 : pattern;
        size_t width = escaped == 'f' && item[0] != '[' ? 0 : width_of(item);
        if (width == 0) return give_up(search);
        script_charge(search->lua, width / 2);
        pattern = item + width;
        if (escaped == 'f') {
            if (admits(search, item, width, at == search->begin ? 0 : at[-1]) || !admits(search, item, width, *at)) return false;
            continue;
        }

        int repetition = *pattern && strchr("?*+-", *pattern) ? *pattern++ : 0;
        if (repetition == '-') {
            for (; !ends_search(search, at, pattern, depth); at++) {
                if (at == search->end || !admits(search, item, width, *at)) return false;
            }
            return true;
        }
        ptrdiff_t most = search->end - at, taken = 0;
        if ((repetition == 0 || repetition == '?') && most > 1) most = 1;
        while (taken < most && admits(search, item, width, at[taken])) taken++;
        if (repetition == 0) {
            at = taken ? at + 1 : NULL;
        } else if (repetition == '?') {
            if (taken && ends_search(search, at + 1, pattern, depth)) return true;
        } else {
            for (; taken >= (repetition == '+'); taken--) {
                if (ends_search(search, at + taken, pattern, depth)) return true;
            }
            return false;
        }
    }
    return false;
}

/// Searches the first argument for the second, from an offset, until so many matches are found.
static void rehearse(lua_State *L, size_t offset, double matches, bool has_anchors, double steps_per_match) {
    size_t length;
    Search search = {.lua = L, .begin = (Cursor)luaL_checklstring(L, 1, &length)};
    search.end = search.begin + length;
    Cursor pattern = (Cursor)luaL_checkstring(L, 2);
    bool is_anchored = has_anchors && pattern[0] == '^';
    for (Cursor at = search.begin + offset; at <= search.end && matches > 0;) {
        search.capture_count = 0;
        bool is_found = ends_search(&search, at, pattern + is_anchored, 0);
        if (search.is_malformed) return;
        if (is_found) script_charge(L, steps_per_match);
        if (is_anchored) return;
        matches -= is_found;
        at = is_found && search.reached > at ? search.reached : at + 1;
    }
}

static void rehearse_plain(lua_State *L, size_t offset) {
    size_t length, wanted_length;
    const char *subject = lua_tolstring(L, 1, &length), *wanted = lua_tolstring(L, 2, &wanted_length);
    if (wanted_length == 0 || wanted_length > length - offset) return;
    const char *end = subject + length - wanted_length + 1;
    for (const char *at = subject + offset; at < end;) {
        const char *candidate = memchr(at, wanted[0], end - at);
        script_charge(L, 2 + ((candidate ? candidate : end) - at + wanted_length) / bytes_per_step);
        if (!candidate || memcmp(candidate, wanted, wanted_length) == 0) return;
        at = candidate + 1;
    }
}

/// The offset that the third argument names: counted from 1, or from the end if it is negative.
static size_t first_offset(lua_State *L) {
    size_t length;
    luaL_checklstring(L, 1, &length);
    luaL_checkstring(L, 2);
    lua_Integer start = luaL_optinteger(L, 3, 1);
    if (start < 0) start += (lua_Integer)length + 1;
    return start <= 0 ? 0 : (size_t)start > length ? length : (size_t)start - 1;
}

static int find(lua_State *L) {
    size_t offset = first_offset(L);
    script_charge(L, lua_objlen(L, 2) / bytes_per_step);
    if (lua_toboolean(L, 4) || !strpbrk(lua_tostring(L, 2), "$%(*+-.?[^")) rehearse_plain(L, offset);
    else rehearse(L, offset, 1, true, 0);
    return script_original(L);
}

static int match(lua_State *L) {
    rehearse(L, first_offset(L), 1, true, 0);
    return script_original(L);
}

/// Pays for the whole iteration in advance.
static int match_all(lua_State *L) {
    rehearse(L, 0, (double)SIZE_MAX, false, 0);
    return script_original(L);
}

static int substitute(lua_State *L) {
    size_t length, replacement = lua_type(L, 3) == LUA_TSTRING ? lua_objlen(L, 3) : 0;
    luaL_checklstring(L, 1, &length);
    rehearse(L, 0, luaL_optint(L, 4, (int)length + 1), true, 4 + replacement);
    int count = script_original(L);
    script_charge(L, lua_objlen(L, -count) / 4);
    return count;
}

void script_meter_patterns(lua_State *L) {
    script_wrap(L, (luaL_Reg[]){{"find", find}, {"match", match}, {"gmatch", match_all}, {"gsub", substitute}, {0}});
    lua_getfield(L, -1, "gmatch");
    lua_setfield(L, -2, "gfind");
}
