/* SPDX-License-Identifier: MPL-2.0 */
/* A setting that no rule names needs a restart of every node, which is always safe. */
#include "msgs/config/cluster_settings.h"

#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/zpl.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"

/* The first matching rule applies. The settings in a node's own section always need its
 * restart. */
static const settings_rule_t rules[] = {
    {"cluster/@(service-directory|user) *", "", "", false},
    {"cluster/master-key-*", "b", "", false},
    {"cluster/@(web-url|s3-url|public-address) *", "b", "g", false},
    {"policy/@(replicas|min-replicas|chunk-size|history|compress|inline-budget) *", "",
     "", true},
    {"policy/daily-snapshots *", "", "", true},
    {"policy/@(inline-max|carry-budget|carry-delay|erase-delay) *", "", "b", false},
    {"@(policy|heartbeat)/*", "", "bw", false},
    {"repair/*", "", "b", false},
    {"@(scrub|cache)/*", "w", "", false},
    {"log/level *", "bw", "gl", false},
    {"log/*", "bw", "", false},
    {"alarm/*", "b", "", false},
    {"webhooks/*", "bg", "", false},
    {"brokers/*/@(host|port) *", "bw", "", false},
    {"@(workers|gateways|links)/*", "b", "", false},
    {"brokers/*", "", "", false},
    {"*", "", "bwgl", false},
};

const settings_rule_t *settings_rule (const char *line)
{
    const settings_rule_t *rule = rules;

    while (*rule->pattern != '*' && fnmatch (rule->pattern, line, FNM_EXTMATCH) != 0)
        rule++;
    return rule;
}

bool settings_is_initial (const char *line)
{
    return settings_rule (line)->initial;
}

char *settings_dump (const cluster_t *cluster)
{
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream (&text, &len);

    if (!file)
        abort ();
    cluster_dump (cluster, file);
    fclose (file);
    return text;
}

static bool is_below (const char *dir, const char *path)
{
    return strncmp (path, dir, strlen (dir)) == 0 && path[strlen (dir)] == '/';
}

/* VALUE may be a list of paths. A command is the same on all hosts as it stands. */
static void print_value (const cluster_t *cluster, const char *key, const char *value,
                         FILE *file)
{
    for (const char *at = value; *at; at += *at != 0) {
        if ((at == value || at[-1] == ' ') && !strstr (key, "command")) {
            if (is_below (cluster->dir, at))
                at += strlen (cluster->dir) + 1;
            else if (cluster->service_dir && is_below (cluster->service_dir, at))
                at += strlen (cluster->service_dir) + 1;
        }
        fprintf (file, "%.1s", at);
    }
    fputc ('\n', file);
}

char *settings_list (const cluster_t *cluster)
{
    char *dump = settings_dump (cluster), *rest = dump, *text = NULL;
    const char *section = "", *node = "";
    size_t len;
    FILE *file = open_memstream (&text, &len);

    if (!file)
        abort ();
    fputc ('\n', file);
    for (char *line; (line = strsep (&rest, "\n"));) {
        const size_t indent = strspn (line, " ");
        char *key = line + indent, *value = strstr (key, " = ");
        if (!value) {
            *(indent == 0 ? &section : &node) = key;
            continue;
        }
        *value = 0;
        value += strlen (" = ");
        if ((*value == '"' || *value == '\'') && value[1]) {
            value[strlen (value) - 1] = 0;
            value++;
        }
        fprintf (file, "%s/%s%s%s = ", section, indent > 4 ? node : "",
                 indent > 4 ? "/" : "", key);
        print_value (cluster, key, value, file);
    }
    fclose (file);
    free (dump);
    return text;
}

static void add_file (digest_t *digest, const char *path)
{
    void *data;
    size_t len;

    if (io_slurp (path, ZPL_FILE_MAX, &data, &len, NULL) < 0)
        return;
    digest_update (digest, data, len);
    explicit_bzero (data, len);
    free (data);
}

static void add_key (digest_t *digest, const cluster_t *cluster, const char *role,
                     const char *name)
{
    char *path = memory_printf ("%s/%s-%s", cluster->keys_dir, role, name);

    add_file (digest, path);
    free (path);
}

/* A mirroring daemon keeps the key with which it first connected to another cluster. */
static void add_remote_keys (digest_t *digest, const cluster_t *cluster)
{
    char *pattern = memory_printf ("%s/clusters/*/keys/user-*", cluster->dir);
    glob_t found = {0};

    glob (pattern, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++)
        add_file (digest, found.gl_pathv[i]);
    globfree (&found);
    free (pattern);
}

static void add_files (digest_t *const digests[], const cluster_t *cluster,
                       const char *role, const cluster_node_t *node)
{
    const char *const tls[] = {node->gateway.certificate,
                               node->gateway.certificate_key};

    if (*role == 'l')
        add_remote_keys (digests[SETTING_RESTART], cluster);
    if (*role == 'g' || *role == 'l')
        add_key (digests[SETTING_RESTART], cluster, "user",
                 *role == 'g' ? node->gateway.user : CLUSTER_LINK_USER);
    else
        add_key (digests[SETTING_RESTART], cluster, role, node->name);
    for (size_t i = 0; strchr ("bw", *role) && i < cluster->n_brokers; i++)
        add_key (digests[SETTING_RELOAD], cluster, "broker", cluster->brokers[i].name);
    for (size_t i = 0; *role == 'b' && i < cluster->n_workers; i++)
        add_key (digests[SETTING_RELOAD], cluster, "worker", cluster->workers[i].name);
    /* Under systemd, a reload copies these files into the gateway's sandbox. */
    for (size_t i = 0; *role == 'g' && i < 2 * cluster->n_webhooks; i++) {
        const cluster_webhook_t *hook = &cluster->webhooks[i / 2];
        const char *path = i % 2 ? hook->ca : hook->token_file;
        if (path && is_below (cluster->keys_dir, path))
            add_file (digests[SETTING_RELOAD], path);
    }
    for (size_t i = 0; i < 2 && tls[i]; i++)
        add_file (digests[is_below (cluster->keys_dir, tls[i]) ? SETTING_RELOAD
                                                               : SETTING_HOST_FILE],
                  tls[i]);
}

static void add_settings (digest_t *const digests[], const cluster_t *cluster,
                          const char *role, const char *name)
{
    char *list = settings_list (cluster), *rest = list;
    char *own = memory_printf ("%ss/%s/", role, name);

    for (const char *line; (line = strsep (&rest, "\n"));) {
        const settings_rule_t *rule = settings_rule (line);
        /* Clients learn a broker's new address from the other brokers, if there are
         * any. */
        const bool only_broker = cluster->n_brokers == 1 && strchr ("gl", *role) &&
                                 strncmp (line, "brokers/", 8) == 0 && *rule->reload;
        if (strncmp (line, own, strlen (own)) == 0 || strchr (rule->restart, *role) ||
            only_broker)
            digest_update (digests[SETTING_RESTART], line, strlen (line) + 1);
        else if (strchr (rule->reload, *role))
            digest_update (digests[SETTING_RELOAD], line, strlen (line) + 1);
    }
    free (own);
    free (list);
}

settings_digests_t settings_digest (const cluster_t *cluster, const char *name)
{
    settings_digests_t result = {0};
    digest_t *digests[SETTING_NONE];
    const cluster_node_t *node;
    const char *role;

    for (size_t i = 0; i < SETTING_NONE; i++)
        digest_start (digests[i] = digest_new ());
    for (size_t i = 0; (node = cluster_member (cluster, i, &role)); i++)
        if (strcmp (node->name, name) == 0) {
            add_settings (digests, cluster, role, name);
            add_files (digests, cluster, role, node);
        }
    for (size_t i = 0; i < SETTING_NONE; i++) {
        uint8_t sum[DIGEST_LEN];
        digest_finish (digests[i], sum);
        digest_hex (sum, sizeof result.of[i] / 2, result.of[i]);
        digest_destroy (&digests[i]);
    }
    return result;
}

char *settings_path (const cluster_t *cluster, const char *name)
{
    return memory_printf ("%s/%s.settings", cluster->run_dir, name);
}

const char *settings_program (const char *path, char out[64])
{
    struct stat st = {0};
    const bool found = stat (path, &st) == 0;

    snprintf (out, 64, found ? "%jx-%jx-%jx" : "?", (uintmax_t)st.st_ino,
              (uintmax_t)st.st_size, (uintmax_t)st.st_mtime);
    return out;
}

void settings_record (const cluster_t *cluster, const char *name)
{
    static settings_digests_t at_start;
    const settings_digests_t now = settings_digest (cluster, name);
    char *path = settings_path (cluster, name), *dump = settings_dump (cluster);

    if (!*at_start.of[SETTING_RESTART])
        at_start = now;
    char *text = memory_printf (
        "# %d %s %s %s %s\n%s", (int)getpid (), at_start.of[SETTING_RESTART],
        now.of[SETTING_RELOAD], now.of[SETTING_HOST_FILE],
        settings_program ("/proc/self/exe", at_start.program), dump);
    io_replace (path, text, strlen (text), 0600, NULL);
    free (text);
    free (dump);
    free (path);
}

void settings_record_reload (const char *path, const char *name)
{
    cluster_t *cluster = cluster_load (path, &(dfs_error_t){0});

    if (cluster)
        settings_record (cluster, name);
    cluster_destroy (&cluster);
}

settings_digests_t settings_recorded (const cluster_t *cluster, const char *name,
                                      int pid)
{
    settings_digests_t result = {0};
    char *path = settings_path (cluster, name), *rest;
    void *text = NULL;
    size_t len;

    if (io_slurp (path, ZPL_FILE_MAX, &text, &len, NULL) < 0 || len == 0 ||
        strtol ((char *)text + 1, &rest, 10) != pid ||
        sscanf (rest, "%16s %16s %16s%*[ ]%63s", result.of[0], result.of[1],
                result.of[2], result.program) < 3)
        result = (settings_digests_t){0};
    free (text);
    free (path);
    return result;
}
