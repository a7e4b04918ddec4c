/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the version checks. The versions of workers come from their Hello
 * messages, and those of brokers from the journal. */
#include "broker/links/membership/upgrade.h"

#include <stdio.h>
#include <string.h>

#include "broker/links/membership/registry.h"
#include "common/memory.h"
#include "msgs/level.h"

/* an outdated worker repeats its Hello within this time */
#define REFUSED_NS     (30 * SEC)
#define UNREACHABLE_NS (2 * SEC) /* a broker is unreachable after this silence */

typedef struct node {
    uint32_t level; /* highest supported format level */
    char version[24];
    uint64_t refused_at; /* monotonic; 0 if the last Hello passed the check */
} node_version_t;

/* --- incoming messages --- */

/* Hello.software has the form "dfs 0.2.0". */
static void parse_version (node_version_t *node, const Dfs__Hello *hello)
{
    const char *version = hello->software ? strrchr (hello->software, ' ') : NULL;

    node->level = hello->has_level ? hello->level : LEVEL_FIRST;
    snprintf (node->version, sizeof node->version, "%.20s",
              version ? version + 1 : "?");
}

int upgrade_check_worker (links_t *links, const Dfs__Member *member,
                          const Dfs__Hello *hello, dfs_error_t *err)
{
    node_version_t *node = map_get (links->worker_versions, member->id);
    uint32_t level = links->level;

    if (!node) {
        node = memory_zalloc (sizeof *node);
        map_put (links->worker_versions, member->id, node);
    }
    parse_version (node, hello);
    node->refused_at = node->level < level ? links->now : 0;
    if (node->level >= level)
        return DFS_OK;
    return fail (err, DFS_EVERSION,
                 "the cluster is at format level %u, but %s (dfs %s) supports only up "
                 "to level %u: install dfs %s or later",
                 level, member->name, node->version, node->level,
                 level_version (level));
}

int upgrade_check_request (const links_t *links, const Dfs__Envelope *env,
                           dfs_error_t *err)
{
    /* Each request in a Change message is checked separately when it is proposed. */
    return env->body_case == DFS__ENVELOPE__BODY_CHANGE
               ? DFS_OK
               : level_check (links->level, &env->base, err);
}

uint32_t upgrade_initial_level (const links_t *links)
{
    uint32_t level = LEVEL_MAX;
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        uint32_t supported = journal.members[i].level;
        if (supported && supported < level)
            level = supported;
    }
    return level;
}

/* --- supported levels --- */

/* The nodes that prevent a raise of the format level. */
typedef struct blockers {
    uint32_t level; /* the target level */
    size_t n;
    char text[400];
} blockers_t;

static void add_blocker (blockers_t *self, const char *name, const char *why,
                         const char *version)
{
    size_t at = strlen (self->text);

    self->n++;
    snprintf (self->text + at, sizeof self->text - at, "%s%s %s%s",
              self->n > 1 ? ", " : "", name, why, version);
}

/* The first release reports no version. A later release reports none while its log is
 * empty. */
static const char *version_of (const journal_member_t *m)
{
    return m->level == LEVEL_FIRST && !m->version[0] ? level_version (LEVEL_FIRST)
                                                     : m->version;
}

static void check_brokers (const links_t *links, blockers_t *out)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        if (!m->self && (m->heard_ns > UNREACHABLE_NS || m->level == 0))
            add_blocker (out, m->name, "is unreachable", "");
        else if (!m->self && m->level < out->level)
            add_blocker (out, m->name, "runs ",
                         m->version[0] ? m->version : level_version (m->level));
    }
}

static void check_workers (links_t *links, blockers_t *out)
{
    const Dfs__Member *m;

    for (size_t i = 0; (m = links->registry->sorted_workers[i]); i++) {
        const node_version_t *node = map_get (links->worker_versions, m->id);

        if (node && node->level < out->level)
            add_blocker (out, m->name, "runs ", node->version);
        else if (!node || !map_get (links->workers, m->id))
            add_blocker (out, m->name, "is unreachable", "");
    }
}

static blockers_t find_blockers (links_t *links, uint32_t level)
{
    blockers_t out = {.level = level};

    if (level > LEVEL_MAX)
        add_blocker (&out, links->config.broker->name, "runs ",
                     level_version (LEVEL_MAX));
    check_brokers (links, &out);
    check_workers (links, &out);
    return out;
}

/* --- status --- */

void upgrade_fill_status (links_t *links, Dfs__ClusterStatusReply *out)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    out->has_level = out->has_level_next = true;
    out->level = out->level_next = links->level;
    if (links->leads)
        while (out->level_next < LEVEL_MAX &&
               find_blockers (links, out->level_next + 1).n == 0)
            out->level_next++;
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];
        for (size_t k = 0; m->level && k < out->n_brokers; k++) {
            Dfs__BrokerStatus *b = out->brokers[k];
            if (strcmp (b->name, m->self ? links->config.broker->name : m->name) != 0)
                continue;
            message_set (b, level, m->level);
            b->version = links_strdup (links, version_of (m));
        }
    }
    for (size_t i = 0; i < out->n_workers; i++) {
        Dfs__WorkerStatus *w = out->workers[i];
        node_version_t *node = map_get (links->worker_versions, w->id);
        w->has_level = node != NULL;
        w->level = node ? node->level : 0;
        w->version = node ? node->version : NULL;
    }
}

char *upgrade_note (const links_t *links, const Dfs__WorkerStatus *w)
{
    const node_version_t *node = map_get (links->worker_versions, w->id);

    if (!node || !node->refused_at || links->now - node->refused_at > REFUSED_NS)
        return NULL;
    return links_printf (
        links,
        "%s runs dfs %s, which is too old for format level %u: install dfs %s or later",
        w->name, node->version, links->level, level_version (links->level));
}

int upgrade_check_level (links_t *links, uint32_t level, dfs_error_t *err)
{
    blockers_t blockers = find_blockers (links, level);

    if (blockers.n == 0)
        return DFS_OK;
    if (level > LEVEL_MAX)
        return fail (err, DFS_EVERSION,
                     "format level %u needs a later release of dfs: %s", level,
                     blockers.text);
    return fail (err, DFS_EVERSION,
                 "format level %u needs dfs %s or later on every node: %s", level,
                 level_version (level), blockers.text);
}
