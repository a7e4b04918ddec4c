/* SPDX-License-Identifier: MPL-2.0 */
/* The output of a host consists of a login banner, a NUL byte, the handler's messages,
 * another NUL byte, and {"code", "error", "reply"}. Each byte of a string travels as
 * the code point with the same number, because paths need not be UTF-8. */
#include "client/cluster/exchange/exchange.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/hosts.h"
#include "client/cluster/service/host_mode.h"
#include "common/memory.h"
#include "config.h"

enum { SHELL_NOT_FOUND = 127 };

/* Converts all strings in VALUE from bytes to code points, or back. Returns VALUE. */
static json_t *recode (json_t *value, bool encode)
{
    const unsigned char *from = (const unsigned char *)json_string_value (value);

    for (size_t i = 0; i < json_array_size (value); i++)
        recode (json_array_get (value, i), encode);
    for (void *at = json_object_iter (value); at;
         at = json_object_iter_next (value, at))
        recode (json_object_iter_value (at), encode);
    if (!from)
        return value;
    char *text = memory_zalloc (2 * json_string_length (value) + 1);
    for (char *to = text; *from; from++)
        if (*from < 0x80)
            *to++ = (char)*from;
        else if (encode) {
            *to++ = (char)(0xc0 | *from >> 6);
            *to++ = (char)(*from & 0xbf);
        } else if (*from < 0xc0)
            *to++ = (char)(from[-1] << 6 | (*from & 0x3f));
    json_string_set_nocheck (value, text);
    free (text);
    return value;
}

static char *serialize (const json_t *message)
{
    json_t *copy = recode (json_deep_copy (message), true);
    char *text = json_dumps (copy, JSON_COMPACT);

    json_decref (copy);
    return text ? text : memory_strdup ("");
}

int exchange_read (json_t *message, dfs_error_t *err, const char *format, ...)
{
    json_error_t why;
    va_list args;

    va_start (args, format);
    const int rc = json_vunpack_ex (message, &why, 0, format, args);
    va_end (args);
    return rc == 0 ? DFS_OK
                   : fail (err, DFS_EPROTO, "invalid message between the hosts: %s",
                           why.text);
}

static int verb_exchange (tool_call_t *call)
{
    const char *handler = call->operands[0], *config = call->operands[1];
    const char *mode = call->operands[2];
    char *dir = memory_strdup (config);
    const exchange_host_t host = {.dir = dirname (dir),
                                  .config = config,
                                  .systemd = strcmp (mode, "service") == 0 ||
                                             strcmp (mode, "new") == 0};
    json_t *input = recode (json_loadf (stdin, 0, NULL), false);
    json_t *request, *reply = json_object ();
    dfs_error_t err = {0};
    int quiet = 0;

    putchar (0);
    fflush (stdout);
    int rc =
        exchange_read (input, &err, "{s:o, s:b}", "request", &request, "quiet", &quiet);
    tool_common.quiet = quiet;
    if (rc == DFS_OK)
        rc = exchange_dispatch (handler, host, request, reply, &err);
    json_t *output = json_pack ("{s:i, s:o, s:o}", "code", rc, "error",
                                json_string_nocheck (err.text), "reply", reply);
    char *text = serialize (output);
    printf ("%c%s\n", 0, text);
    free (text);
    json_decref (output);
    json_decref (input);
    free (dir);
    return 0;
}

static const tool_verb_t verbs[] = {
    {.name = EXCHANGE_COMMAND,
     .args = "HANDLER CONFIG MODE",
     .help = "serve a request from the dfs-cluster of another host",
     .run = verb_exchange},
    {0},
};
static const tool_topic_t topics[] = {{"Internal", NULL, verbs}, {0}};
const tool_info_t exchange_info = {.name = "dfs-cluster", .topics = topics};

static int read_reply (exchange_t *self, remote_t *remote)
{
    const char *start = remote->out ? memchr (remote->out, 0, remote->out_len) : NULL;
    const char *end = start ? memrchr (remote->out, 0, remote->out_len) : NULL, *text;
    dfs_error_t *err = &self->err;
    json_t *reply;
    int code;

    self->unreachable = !remote->answered;
    if (self->unreachable)
        return fail (err, DFS_ESYS, "ssh failed or timed out%s%s",
                     remote->err_len ? ": " : "", remote_last_error (remote));
    if (!start &&
        (remote->status == TOOL_EXIT_USAGE || remote->status == SHELL_NOT_FOUND))
        return fail (err, DFS_EVERSION, "dfs is %s on this host: install version %s",
                     remote->status == SHELL_NOT_FOUND ? "missing" : "too old",
                     PACKAGE_VERSION);
    if (start == end || remote->status)
        return fail (err, DFS_ESYS, "no reply from dfs-cluster (exit status %d): %s",
                     remote->status, remote_last_error (remote));
    fputs (start + 1, tool_common.json ? stderr : stdout);
    fputs (remote->err ? remote->err : "", stderr);
    /* A logout script may print more text. */
    json_t *output = recode (json_loads (end + 1, JSON_DISABLE_EOF_CHECK, NULL), false);
    int rc = exchange_read (output, err, "{s:i, s:s, s:o}", "code", &code, "error",
                            &text, "reply", &reply);
    if (rc == DFS_OK && code < 0)
        rc = fail (err, code, "%s", text);
    if (rc == DFS_OK)
        self->reply = json_incref (reply);
    json_decref (output);
    return rc;
}

static void run_in_process (const cluster_t *cluster, const char *handler,
                            exchange_t *self)
{
    const exchange_host_t host = {.dir = cluster->dir,
                                  .config = cluster->path,
                                  .systemd = host_mode_is_service (cluster)};
    json_t *reply = json_object ();
    const int rc = exchange_dispatch (handler, host, self->request, reply, &self->err);

    self->err.code = rc < 0 ? rc : DFS_OK;
    self->reply = rc < 0 ? NULL : json_incref (reply);
    json_decref (reply);
}

int exchange_run (const cluster_t *cluster, const char *handler, exchange_t *all,
                  size_t n, unsigned timeout_ms)
{
    const bool needs_sudo = host_mode_is_service (cluster) && geteuid () != 0;
    remote_t *remotes = memory_calloc (n + 1, sizeof *remotes);
    size_t count = 0;
    int rc = DFS_OK;

    for (exchange_t *at = all; at < all + n; at++) {
        json_decref (at->reply);
        *at = (exchange_t){.host = at->host,
                           .request = at->request ? at->request : json_object ()};
        if (!needs_sudo && at->host && node_runs_here (cluster, at->host)) {
            run_in_process (cluster, handler, at);
            continue;
        }
        json_t *input = json_pack ("{s:O, s:b}", "request", at->request, "quiet",
                                   tool_common.quiet);
        char *command = remote_script (cluster, WORDS (SH (run_handler), handler));
        remotes[count++] =
            (remote_t){.host = at->host, .command = command, .text = serialize (input)};
        json_decref (input);
    }
    if (count > 0)
        remote_run_quietly (remotes, count, timeout_ms);
    for (size_t i = 0, k = 0; i < n; i++) {
        if (!all[i].reply && !all[i].err.code)
            read_reply (&all[i], &remotes[k++]);
        rc = rc < 0 ? rc : all[i].err.code;
    }
    hosts_free (&remotes, count);
    return rc;
}

exchange_t *exchange_plan (const nodes_t *nodes, const char *role, size_t *n)
{
    exchange_t *all = memory_calloc (nodes->n, sizeof *all);

    *n = 0;
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        size_t k = 0;

        if (!node->chosen || (role && strcmp (role, node->role) != 0))
            continue;
        while (k < *n && strcmp (all[k].host, node->config->host) != 0)
            k++;
        if (k == *n)
            all[(*n)++] = (exchange_t){.host = node->config->host,
                                       .request = json_pack ("{s:[]}", "nodes")};
        json_array_append_new (json_object_get (all[k].request, "nodes"),
                               json_string (node->config->name));
    }
    return all;
}

int exchange_report (const exchange_t *all, size_t n)
{
    int status = 0;

    for (size_t i = 0; i < n; i++)
        if (all[i].err.code)
            tool_worst (&status, tool_fail (all[i].host, &all[i].err));
    return status;
}

void exchange_free (exchange_t *all, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        json_decref (all[i].request);
        json_decref (all[i].reply);
    }
    free (all);
}

json_t *exchange_call (const cluster_t *cluster, const char *host, const char *handler,
                       json_t *request, unsigned timeout_ms, dfs_error_t *err)
{
    exchange_t one = {.host = host, .request = request};

    if (exchange_run (cluster, handler, &one, 1, timeout_ms) < 0)
        fail_from (err, one.err.code, &one.err);
    json_decref (one.request);
    return one.reply;
}
