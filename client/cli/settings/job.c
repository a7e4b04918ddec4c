/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the requests of an export or import, and records its first failure. */
#include "client/cli/settings/job.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "msgs/check.h"

char *settings_text (settings_job_t *self, const char *format, ...)
{
    char text[2 * PATH_MAX_LEN];
    va_list args;

    va_start (args, format);
    vsnprintf (text, sizeof text, format, args);
    va_end (args);
    return arena_dup (self->arena, text, strlen (text));
}

void settings_enter (settings_job_t *self, const char *kind, const char *name)
{
    char *end = stpcpy (self->place, kind);

    path_escape (name, strlen (name), end, sizeof self->place - strlen (kind));
}

json_t *settings_parse (settings_job_t *self, const char *text, uint64_t line)
{
    json_error_t error;
    json_t *json = json_loads (text, JSON_REJECT_DUPLICATES, &error);

    if (json)
        return json;
    char *quote = strstr (error.text, " near '"); /* it could show a secret */
    if (quote)
        *quote = 0;
    settings_fail (self, DFS_EINVAL, "invalid JSON in line %" PRIu64 ", column %d: %s",
                   line + (uint64_t)error.line - 1, error.column, error.text);
    return NULL;
}

void *settings_ask (settings_job_t *self, const void *request,
                    const ProtobufCMessageDescriptor *type)
{
    SCOPED ProtobufCMessage *reply = NULL;

    SETTINGS_TRY (self,
                  client_ask (self->dfs, (void *)(uintptr_t)request, &reply, &why));
    return reply ? message_copy (self->arena, reply)
                 : arena_message (self->arena, type);
}

const Dfs__Attr *settings_found (settings_job_t *self, const Dfs__StatResult *result)
{
    const int code =
        result && (result->code || result->attr) ? result->code : DFS_EPROTO;

    if (code && code != DFS_ENOENT && code != DFS_ENOTDIR)
        settings_fail (self, code, "%s", dfs_error_text (code));
    return code ? NULL : result->attr;
}

const Dfs__Attr *settings_stat (settings_job_t *self, const char *path)
{
    const Dfs__StatReply *reply = settings_ask (
        self,
        MESSAGE (Stat, stat, .n_paths = 1, .paths = &BYTES (path), WITH (xattrs, true)),
        &dfs__stat_reply__descriptor);

    return settings_found (self, reply->n_results ? reply->results[0] : NULL);
}

void settings_read_audit (settings_job_t *self, uint64_t since,
                          void (*each) (settings_job_t *self, const Dfs__AuditRow *row))
{
    const size_t mark = arena_mark (self->arena);

    for (bool more = true; more; arena_rewind (self->arena, mark)) {
        const Dfs__AuditReply *page =
            settings_ask (self, MESSAGE (Audit, audit, WITH (from, since)),
                          &dfs__audit_reply__descriptor);

        for (size_t i = 0; i < page->n_rows; since = page->rows[i++]->index)
            each (self, page->rows[i]);
        more = page->more;
    }
}

Dfs__Op settings_op (const void *body)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = (Dfs__Op__OpCase)envelope_case (&dfs__op__descriptor, body);
    op.commit = (void *)(uintptr_t)body; /* all members of the union are pointers */
    return op;
}

void settings_change (settings_job_t *self, const char *what, const void *body)
{
    self->changes += self->pass != PASS_CHECK;
    if (self->pass == PASS_SHOW && !self->err.code)
        tool_say ("%s: would %s\n", self->place, what);
    if (((const ProtobufCMessage *)body)->descriptor != &dfs__admin__descriptor) {
        const Dfs__Op op = settings_op (body);
        SETTINGS_TRY (self, self->pass == PASS_APPLY
                                ? client_change (self->dfs, &op, &why)
                                : check_op (&op, false, &why));
    } else if (self->pass == PASS_APPLY)
        settings_ask (self, body, &dfs__admin_reply__descriptor);
}

void settings_omit (settings_job_t *self, const char *place, const char *why)
{
    self->incomplete = true;
    tool_error (place, "not imported: %s", why);
}

void settings_offer (settings_job_t *self, const char *what, const void *body)
{
    const bool tolerates = self->pass == PASS_APPLY && !self->err.code;

    settings_change (self, what, body);
    if (tolerates && self->err.code == DFS_EINVAL) {
        settings_omit (self, NULL, self->err.text);
        self->err = (dfs_error_t){0};
    }
}

int settings_finish (settings_job_t *self, dfs_error_t *err)
{
    map_destroy (&self->principals, NULL);
    map_destroy (&self->warned, NULL);
    arena_destroy (&self->arena);
    return self->err.code ? fail_from (err, self->err.code, &self->err)
                          : self->incomplete;
}

void settings_need_holder (settings_job_t *self, const char *name)
{
    if (!settings_has_holder (self->wanted, name) &&
        !settings_has_holder (self->now, name))
        settings_fail (self, DFS_EINVAL, "'%s' is not among the users and groups",
                       name);
}

void settings_check_path (settings_job_t *self, const char *path)
{
    char normal[PATH_MAX_LEN + 1] = "";

    SETTINGS_TRY (self, path_normalise (path, strlen (path), normal, &why));
    if (strcmp (path, normal) != 0)
        settings_fail (self, DFS_EINVAL, "write the path as '%s'", normal);
    if (path_is_within (path, "/" PATH_SYSTEM_NAME))
        settings_fail (self, DFS_EINVAL, "this path is reserved for dfs");
}
