/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/filetime.h"

#define FLAGS (JSON_PRESERVE_ORDER | JSON_ENCODE_ANY)

json_t *out_text (const char *text)
{
    char *shown = tool_shown (text);
    json_t *value = json_string (shown);
    assert (value);
    free (shown);
    return value;
}

json_t *out_number (uint64_t number)
{
    return json_integer (number > INT64_MAX ? INT64_MAX : (json_int_t)number);
}

void out_set (json_t *object, const char *path, json_t *value)
{
    for (size_t n; path[n = strcspn (path, ".")]; path += n + 1) {
        char key[64];

        snprintf (key, sizeof key, "%.*s", (int)n, path);
        if (!json_object_get (object, key))
            json_object_set_new (object, key, json_object ());
        object = json_object_get (object, key);
    }
    json_object_set_new (object, path, value);
}

void out_json (json_t *value)
{
    json_dumpf (value, stdout, FLAGS | JSON_INDENT (2));
    putchar ('\n');
    json_decref (value);
}

void out_array_add (out_array_t *array, json_t *value)
{
    fputs (array->begun ? ",\n  " : "[\n  ", stdout);
    array->begun = true;
    json_dumpf (value, stdout, FLAGS);
    json_decref (value);
}

void out_array_end (out_array_t *array)
{
    fputs (array->begun ? "\n]\n" : "[]\n", stdout);
}

const char *out_type_name (enum dfs_type type)
{
    switch (type) {
    case DFS_FILE:
        return "file";
    case DFS_DIRECTORY:
        return "directory";
    case DFS_SYMLINK:
        return "symlink";
    case DFS_SPECIAL:
        return "special";
    case DFS_NONE:
        break;
    }
    return "none";
}

char *out_mode (const dfs_stat_t *st, char buf[11])
{
    static const char letters[] = "rwxrwxrwx";
    static const char types[] = "?-dl?";
    buf[0] = st->type <= DFS_SPECIAL ? types[st->type] : '?';
    for (int i = 0; i < 9; i++)
        buf[1 + i] = st->mode & (0400u >> i) ? letters[i] : '-';
    if (st->mode & 04000)
        buf[3] = st->mode & 0100 ? 's' : 'S';
    if (st->mode & 02000)
        buf[6] = st->mode & 0010 ? 's' : 'S';
    if (st->mode & 01000)
        buf[9] = st->mode & 0001 ? 't' : 'T';
    buf[10] = 0;
    return buf;
}

char *out_time (uint64_t ns, char *buf, size_t cap)
{
    time_t seconds = filetime_unpack (ns).tv_sec;
    struct tm tm;
    if (!localtime_r (&seconds, &tm) || !strftime (buf, cap, "%Y-%m-%d %H:%M:%S", &tm))
        snprintf (buf, cap, "?");
    return buf;
}

char *out_time_zone (uint64_t ns, char *buf, size_t cap)
{
    time_t seconds = filetime_unpack (ns).tv_sec;
    struct tm tm;
    char zone[16] = "";
    if (localtime_r (&seconds, &tm))
        strftime (zone, sizeof zone, "%z", &tm);
    size_t n = strlen (out_time (ns, buf, cap));
    if (strlen (zone) == 5)
        snprintf (buf + n, cap - n, " %.3s:%s", zone, zone + 3);
    return buf;
}

char *out_time_json (uint64_t ns, char *buf, size_t cap)
{
    struct timespec time = filetime_unpack (ns);
    struct tm tm;
    char day[32];
    if (!gmtime_r (&time.tv_sec, &tm) ||
        !strftime (day, sizeof day, "%Y-%m-%dT%H:%M:%S", &tm))
        snprintf (buf, cap, "?");
    else
        snprintf (buf, cap, "%s.%09ldZ", day, time.tv_nsec);
    return buf;
}

json_t *out_stat_json (const char *path, const dfs_stat_t *st)
{
    char time[64];
    const char *last = strrchr (path, '/');
    json_t *o = json_object ();
    json_object_set_new (o, "name", out_text (last && last[1] ? last + 1 : path));
    json_object_set_new (o, "path", out_text (path));
    json_object_set_new (o, "type", json_string (out_type_name (st->type)));
    json_object_set_new (o, "size", out_number (st->size));
    json_object_set_new (o, "mtime",
                         json_string (out_time_json (st->mtime_ns, time, sizeof time)));
    json_object_set_new (o, "version", out_number (st->version));
    if (st->target)
        json_object_set_new (o, "target", out_text (st->target));
    return o;
}

const char *out_event_name (enum dfs_what what)
{
    static const char *const names[] = {
        [DFS_WHAT_WRITTEN] = "written",       [DFS_WHAT_CHANGED] = "attributes changed",
        [DFS_WHAT_MOVED_FROM] = "moved from", [DFS_WHAT_MOVED_TO] = "moved to",
        [DFS_WHAT_REPLACED] = "replaced",     [DFS_WHAT_REMOVED] = "removed",
        [DFS_WHAT_RESTORED] = "restored",     [DFS_WHAT_REENCRYPTED] = "re-encrypted",
    };
    size_t n = sizeof names / sizeof names[0];
    return (size_t)what < n && names[what] ? names[what] : "?";
}

/* Null when it is not known. */
static json_t *time_json (uint64_t ns)
{
    char time[64];
    return ns ? json_string (out_time_json (ns, time, sizeof time)) : json_null ();
}

json_t *out_event_json (const dfs_event_t *event)
{
    json_t *o = json_object ();
    json_object_set_new (o, "version", out_number (event->version));
    json_object_set_new (o, "time", time_json (event->time_ns));
    json_object_set_new (o, "user", out_text (event->user));
    json_object_set_new (o, "what", json_string (out_event_name (event->what)));
    if (event->size || event->what == DFS_WHAT_WRITTEN)
        json_object_set_new (o, "size", out_number (event->size));
    if (event->path)
        json_object_set_new (o, "path", out_text (event->path));
    return o;
}

json_t *out_removed_json (const char *path, const dfs_removed_t *removed)
{
    json_t *o = out_stat_json (path, &removed->st);
    json_object_set_new (o, "removed", time_json (removed->time_ns));
    json_object_set_new (o, "removed_by", out_text (removed->user));
    json_object_set_new (o, "removed_version", out_number (removed->version));
    return o;
}

json_t *out_optional_time (uint64_t ns)
{
    char text[64];

    return ns ? json_string (out_time_json (ns, text, sizeof text)) : json_null ();
}

const char *const permission_names[] = {"nothing", "read", "add", "write", "manage"};
