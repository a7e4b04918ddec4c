/* SPDX-License-Identifier: MPL-2.0 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/node.h"
#include "client/cluster/remote.h"
#include "client/cluster/service/host_mode.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/units.h"

#define OUTPUT_MAX    (256 * 1024 * 1024)
#define SSH_NO_ANSWER 255 /* ssh's own failures */
/* A password cannot be asked for on many hosts at the same time; a host that falls
 * silent in the middle is given up after 15 s. */
#define SSH                                                                            \
    "ssh -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=5 "              \
    "-o ServerAliveCountMax=3"

char *remote_words (char *command, const char *const *words)
{
    for (command = command ? command : memory_strdup ("exec"); *words; words++) {
        char *quoted = tool_quoted (*words), *shorter = command;
        command = memory_printf ("%s %s", shorter, quoted);
        free (shorter);
        free (quoted);
    }
    return command;
}

char *remote_script (const cluster_t *cluster, const char *const *words)
{
    return remote_words (host_mode_command (cluster, false), words);
}

static const char *excluded;

void remote_exclude (const char *host)
{
    excluded = host;
}

char *remote_shell (const char *host, const char *command)
{
    const char *ssh = getenv ("DFS_SSH");
    char bare[256];
    if (!host || node_is_local (host))
        return memory_strdup (command);
    if (excluded && strcasecmp (host, excluded) == 0)
        return memory_strdup ("echo a stolen host is not contacted >&2; exit 255");
    size_t len = strlen (host);
    if (*host == '[' && len > 2 && host[len - 1] == ']')
        snprintf (bare, sizeof bare, "%.*s", (int)(len - 2), host + 1);
    else
        snprintf (bare, sizeof bare, "%s", host);
    return remote_words (memory_printf ("exec %s", ssh && *ssh ? ssh : SSH),
                         WORDS ("--", bare, command));
}

/* Prints the complete lines, and keeps the rest. */
static void print_lines (process_output_t *out)
{
    const char *end = memrchr (out->text, '\n', out->len);
    const size_t n = end ? (size_t)(end + 1 - out->text) : 0;

    fwrite (out->text, 1, n, stdout);
    fflush (stdout);
    out->len -= n;
    memmove (out->text, out->text + n, out->len + 1);
}

const char *remote_last_error (remote_t *self)
{
    char *text = self->err;
    if (!text)
        return "";
    size_t len = strlen (text);
    while (len && (text[len - 1] == '\n' || text[len - 1] == '\r'))
        text[--len] = 0;
    const char *line = strrchr (text, '\n');
    return line ? line + 1 : text;
}

void remote_run_quietly (remote_t *all, size_t n, unsigned timeout_ms)
{
    subprocess_t *runs = memory_calloc (n + 1, sizeof *runs);

    signal (SIGPIPE, SIG_IGN);
    fflush (stdout);
    for (size_t i = 0; i < n; i++) {
        char *script = remote_shell (all[i].host, all[i].command);
        runs[i] = (subprocess_t){
            .argv = all[i].input ? WORDS (SH (pipe_checked), all[i].input, script)
                                 : WORDS ("/bin/sh", "-c", script),
            .name = "the command",
            .input = all[i].text,
            .out.limit = OUTPUT_MAX,
            .errors.limit = OUTPUT_MAX,
            .on_output = all[i].stream ? print_lines : NULL,
            .timeout_ns = timeout_ms * MS,
            .detached = true,
            .closes_files = true};
        if (process_start (&runs[i], NULL) < 0)
            tool_fail (all[i].host, &runs[i].err);
        free (script);
    }
    process_wait (runs, n, NULL);
    for (size_t i = 0; i < n; i++) {
        if (runs[i].err.code == DFS_ETOOBIG)
            tool_fail (all[i].host, &runs[i].err);
        all[i].out = runs[i].out.text;
        all[i].out_len = runs[i].out.len;
        all[i].err = runs[i].errors.text;
        all[i].err_len = runs[i].errors.len;
        all[i].status = runs[i].status < 0 ? SSH_NO_ANSWER : runs[i].status;
        all[i].answered = all[i].status != SSH_NO_ANSWER;
    }
    free (runs);
}

int remote_here (const char *const *argv, unsigned timeout_ms, char **out,
                 dfs_error_t *err)
{
    subprocess_t run = {.argv = argv,
                        .out.limit = OUTPUT_MAX,
                        .errors.limit = OUTPUT_MAX,
                        .timeout_ns = timeout_ms * MS,
                        .detached = true,
                        .closes_files = true};
    const int rc = process_run (&run, err);

    if (rc < 0 && run.errors.len)
        fail (err, rc, "%s: %s", run.err.text,
              remote_last_error (&(remote_t){.err = run.errors.text}));
    if (out)
        *out = memory_strdup (run.out.text);
    process_clear (&run);
    return rc;
}

void remote_run (remote_t *all, size_t n, unsigned timeout_ms)
{
    remote_run_quietly (all, n, timeout_ms);
    for (size_t i = 0; i < n; i++) {
        if (all[i].answered)
            continue;
        const char *words = remote_last_error (&all[i]);
        tool_error (all[i].host, "%s failed or timed out%s%s",
                    all[i].host ? "ssh" : "a local command", *words ? ": " : "", words);
    }
}

void remote_clear (remote_t *self)
{
    free (self->command);
    free (self->input);
    free (self->text);
    free (self->out);
    free (self->err);
    memset (self, 0, sizeof *self);
}
