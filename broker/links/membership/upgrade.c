/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/membership/upgrade.h"

#include <stdio.h>
#include <string.h>

#include "broker/links/membership/registry.h"
#include "common/memory.h"
#include "msgs/level.h"

#define REFUSED_NS (30 * SEC) /* a program that is too old says hello that often */
#define SILENT_NS  (2 * SEC)  /* a broker that was not heard for so long is not there */

typedef struct program {
    uint32_t level; /* highest that it knows */
    char version[24];
    uint64_t refused_at; /* monotonic; 0: it was not */
} program_t;

/* --- what is heard --- */

/* "dfs 0.2.0" */
static void read_program (program_t *program, const Dfs__Hello *hello)
{
    const char *version = hello->software ? strrchr (hello->software, ' ') : NULL;

    program->level = hello->has_level ? hello->level : LEVEL_FIRST;
    snprintf (program->version, sizeof program->version, "%.20s",
              version ? version + 1 : "?");
}

int upgrade_check_worker (links_t *links, const Dfs__Member *member, const Dfs__Hello *hello,
                   dfs_error_t *err)
{
    program_t *program = map_get (links->programs, member->id);
    uint32_t level = links->level;

    if (!program) {
        program = memory_zalloc (sizeof *program);
        map_put (links->programs, member->id, program);
    }
    read_program (program, hello);
    program->refused_at = program->level < level ? links->now : 0;
    if (program->level >= level)
        return DFS_OK;
    return fail (err, DFS_EVERSION,
                 "the cluster is at format level %u, but %s (dfs %s) supports only up "
                 "to level %u: install dfs %s or later",
                 level, member->name, program->version, program->level,
                 level_version (level));
}

int upgrade_check_request (const links_t *links, const Dfs__Envelope *env, dfs_error_t *err)
{
    /* Of several changes each is looked at when it is proposed. */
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
        uint32_t its = journal.members[i].level;
        if (its && its < level)
            level = its;
    }
    return level;
}

/* --- who knows what --- */

/* Those who keep the cluster from a level. */
typedef struct missing {
    uint32_t level; /* the one that is looked at */
    size_t n;
    char text[400];
} missing_t;

static void miss (missing_t *self, const char *name, const char *why,
                  const char *version)
{
    size_t at = strlen (self->text);

    self->n++;
    snprintf (self->text + at, sizeof self->text - at, "%s%s %s%s",
              self->n > 1 ? ", " : "", name, why, version);
}

/* The first release tells no version, a later one tells none while its log is empty. */
static const char *version_of (const journal_member_t *m)
{
    return m->level == LEVEL_FIRST && !m->version[0] ? level_version (LEVEL_FIRST)
                                                     : m->version;
}

static void look_at_brokers (const links_t *links, missing_t *out)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        if (!m->self && (m->heard_ns > SILENT_NS || m->level == 0))
            miss (out, m->name, "is unreachable", "");
        else if (!m->self && m->level < out->level)
            miss (out, m->name, "runs ",
                  m->version[0] ? m->version : level_version (m->level));
    }
}

static void look_at_workers (links_t *links, missing_t *out)
{
    const Dfs__Member *m;

    for (size_t i = 0; (m = links->roster->in_order[i]); i++) {
        const program_t *program = map_get (links->programs, m->id);

        if (program && program->level < out->level)
            miss (out, m->name, "runs ", program->version);
        else if (!program || !map_get (links->workers, m->id))
            miss (out, m->name, "is unreachable", "");
    }
}

static missing_t who_lacks (links_t *links, uint32_t level)
{
    missing_t out = {.level = level};

    if (level > LEVEL_MAX)
        miss (&out, links->config.broker->name, "runs ", level_version (LEVEL_MAX));
    look_at_brokers (links, &out);
    look_at_workers (links, &out);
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
               who_lacks (links, out->level_next + 1).n == 0)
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
        program_t *program = map_get (links->programs, w->id);
        w->has_level = program != NULL;
        w->level = program ? program->level : 0;
        w->version = program ? program->version : NULL;
    }
}

char *upgrade_note (const links_t *links, const Dfs__WorkerStatus *w)
{
    const program_t *program = map_get (links->programs, w->id);

    if (!program || !program->refused_at ||
        links->now - program->refused_at > REFUSED_NS)
        return NULL;
    return links_printf (
        links,
        "%s runs dfs %s, which is too old for format level %u: install dfs %s or later",
        w->name, program->version, links->level, level_version (links->level));
}

int upgrade_check_level (links_t *links, uint32_t level, dfs_error_t *err)
{
    missing_t missing = who_lacks (links, level);

    if (missing.n == 0)
        return DFS_OK;
    if (level > LEVEL_MAX)
        return fail (err, DFS_EVERSION,
                     "format level %u needs a later release of dfs: %s", level,
                     missing.text);
    return fail (err, DFS_EVERSION,
                 "format level %u needs dfs %s or later on every node: %s", level,
                 level_version (level), missing.text);
}
