/* SPDX-License-Identifier: MPL-2.0 */
/* explain: where each chunk of a file is, and how well it is known to be. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/status/layout.h"
#include "client/cli/util/code_tolerance.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"

#define LEVELS 8 /* of a location */

typedef struct explainer {
    table_t *table;
    out_array_t json;
    dfs_stat_t file;
    size_t domains[LEVELS];    /* of the cluster */
    uint64_t chunks, short_of; /* on workers; those with fewer copies than wanted */
    char policy[64];           /* its name; empty: only administrators may ask */
    uint64_t crowded[LEVELS];  /* those that do not meet the rule of a level */
    /* Erasure-coded chunks count here instead of in CHUNKS. */
    uint64_t stripes, stripes_short, stripes_crowded;
    uint64_t stripes_weak, stripes_accepted; /* weaker than replicas; of those */
    char gap[TOLERANCE_TEXT];                /* of the first weak stripe */
    tolerance_cluster_t cluster;
    char code[LAYOUT_TEXT]; /* of the stripes */
    const dfs_status_t *status;
    uint64_t in_bucket; /* chunks */
    bool needs_bucket;  /* one of them has no replica on a disk */
    uint32_t weakest;   /* the least redundancy_t.workers of all chunks */
} explainer_t;

/* The evaluation of a chunk that is not inline. */
typedef struct verdict {
    redundancy_t redundancy;
    bool coded, weak;
    const char *rule; /* "met", "short" or "crowded" */
    size_t level;     /* at which replicas share a failure domain; 0: none */
} verdict_t;

static bool is_there (const char *state)
{
    return strcmp (state, "dead") != 0 && strcmp (state, "removed") != 0;
}

/* A row without a state is a replica that the broker has recorded as damaged or dropped,
 * or stands for a chunk without any. It counts only if its worker has confirmed it. */
static bool is_usable (const dfs_replica_t *r)
{
    if (!*r->state)
        return r->code == DFS_OK;
    return is_there (r->state) && r->code != DFS_ENOENT && r->code != DFS_EDAMAGED;
}

/* --- why there: as many copies as are wanted, in different failure domains --- */

/* A and B are in one domain of LEVEL: that many components are the same. */
static bool same_domain (const char *a, const char *b, size_t level)
{
    for (size_t i = 0; i < level; i++) {
        size_t n = strcspn (a, "/");
        if (n == 0 || n != strcspn (b, "/") || strncmp (a, b, n) != 0)
            return false;
        a += n + (a[n] == '/');
        b += n + (b[n] == '/');
    }
    return true;
}

/* Different domains of LEVEL among N locations. */
static size_t domains (const char *const *locations, size_t n, size_t level)
{
    size_t found = 0;
    for (size_t i = 0; i < n; i++) {
        size_t k = 0;
        while (k < i && !same_domain (locations[k], locations[i], level))
            k++;
        found += k == i;
    }
    return found;
}

/* Stores the locations of the usable replicas on disks, or of the usable SHARDS, and
 * returns their number. LOCATIONS has space for all rows. */
static size_t locations_of (const dfs_layout_t *layout, bool shards,
                            const char **locations)
{
    size_t n = 0;
    for (size_t i = 0; i < layout->chunk.n_replicas; i++) {
        const dfs_replica_t *r = &layout->chunk.replicas[i];
        if (is_usable (r) && layout_is_shard (layout, i) == shards &&
            !layout->stored[i].bucket)
            locations[n++] = r->location;
    }
    return n;
}

/* A domain stands before those within it, and these stand together. */
static int by_domain (const void *a, const void *b)
{
    const unsigned char *x = *(const unsigned char *const *)a,
                        *y = *(const unsigned char *const *)b;
    while (*x && *x == *y) {
        x++;
        y++;
    }
    return (*x == '/' ? 1 : *x) - (*y == '/' ? 1 : *y);
}

/* How many domains of each level the cluster has. */
static void count_domains (explainer_t *e, const dfs_status_t *s)
{
    const char **all = calloc (s->n_workers + 1, sizeof *all);
    size_t n = 0;

    assert (all);
    for (size_t i = 0; i < s->n_workers; i++)
        if (!dfs_worker_storage (s, &s->workers[i])->bucket)
            all[n++] = s->workers[i].location;
    qsort (all, n, sizeof *all, by_domain);
    for (size_t level = 1; level <= LEVELS; level++)
        for (size_t i = 0; i < n; i++)
            e->domains[level - 1] += i == 0 || !same_domain (all[i - 1], all[i], level);
    free (all);
    e->cluster = code_tolerance_cluster (s);
}

/* The first level (1: the outermost) of which the N copies are in fewer domains than
 * they could be; 0: none. */
static size_t unmet_level (const explainer_t *e, const char *const *locations, size_t n)
{
    size_t copies = n < e->file.replicas ? n : e->file.replicas;

    for (size_t level = 1; level <= LEVELS; level++) {
        size_t most = e->domains[level - 1];
        if (domains (locations, n, level) < (most < copies ? most : copies))
            return level;
    }
    return 0;
}

/* Returns the most entries of the N LOCATIONS that are equal. */
static size_t fullest_domain (const char *const *locations, size_t n)
{
    size_t most = 0;
    for (size_t i = 0; i < n; i++) {
        size_t same = 0;
        for (size_t k = 0; k < n; k++)
            same += *locations[i] && strcmp (locations[i], locations[k]) == 0;
        most = same > most ? same : most;
    }
    return most;
}

/* Compares a stripe with the replicas of the file's policy. */
static void judge_tolerance (explainer_t *e, const dfs_layout_t *layout, verdict_t *v)
{
    tolerance_site_t sites[STRIPE_SHARDS_MAX];
    tolerance_stripe_t stripe = layout_stripe (layout, is_usable, sites);
    tolerance_gap_t gap;
    bool accepted = false;

    stripe.cluster = &e->cluster;
    stripe.replicas = e->file.replicas;
    v->weak =
        v->redundancy.replicas < e->file.replicas && tolerance_is_lower (&stripe, &gap);
    if (!v->weak)
        return;
    if (e->stripes_weak++ == 0)
        code_tolerance_text (&stripe, &gap, layout->chunk.replicas[0].location, e->gap);
    for (size_t i = 0; i < layout->chunk.n_replicas; i++)
        accepted |= layout->stored[i].accepted != 0;
    e->stripes_accepted += accepted;
    v->level = accepted ? 0 : gap.level + 1;
}

/* Evaluates a chunk, and adds it to the totals of E. */
static verdict_t judge (explainer_t *e, const dfs_layout_t *layout)
{
    const char **locations = calloc (layout->chunk.n_replicas + 1, sizeof *locations);
    verdict_t v = {.redundancy = layout_redundancy (layout, is_usable)};
    bool is_short, crowded;

    assert (locations);
    v.coded = layout_is_coded (layout, &v.redundancy);
    size_t n = locations_of (layout, v.coded, locations);
    if (v.coded) {
        is_short = v.redundancy.shards < layout_width (layout);
        crowded = fullest_domain (locations, n) > layout->parity_shards;
        e->stripes++;
        e->stripes_short += is_short;
        e->stripes_crowded += crowded;
        judge_tolerance (e, layout, &v);
        layout_code_text (layout, e->code);
    } else {
        bool bucket = v.redundancy.replicas > n;
        is_short = n + (bucket ? DFS_BUCKET_REPLICAS : 0) < e->file.replicas;
        v.level = unmet_level (e, locations, n);
        crowded = v.level > 0;
        e->chunks++;
        e->in_bucket += bucket;
        e->needs_bucket |= bucket && n == 0;
        if (n > 0)
            v.redundancy.workers -= layout_doubtful (layout, is_usable, e->status);
        e->short_of += is_short;
        if (crowded)
            e->crowded[v.level - 1]++;
    }
    free (locations);
    if (v.redundancy.workers < e->weakest)
        e->weakest = v.redundancy.workers;
    v.rule = is_short ? "short" : crowded || v.level ? "crowded" : "met";
    return v;
}

static void explain_replicas (const explainer_t *e)
{
    printf (
        "%s%s requires %u replica%s of each %schunk, in different failure domains: ",
        *e->policy ? "policy " : "the policy", e->policy, e->file.replicas,
        e->file.replicas == 1 ? "" : "s", e->stripes ? "replicated " : "");
    bool met = e->short_of == 0;
    for (size_t i = 0; i < LEVELS; i++)
        met = met && e->crowded[i] == 0;
    puts (met ? "met" : "not met");
    if (e->in_bucket)
        printf ("  %" PRIu64 " of %" PRIu64
                " chunks are in a bucket, which counts as %d replicas\n",
                e->in_bucket, e->chunks, DFS_BUCKET_REPLICAS);
    if (e->short_of)
        printf ("  %" PRIu64 " of %" PRIu64 " chunks are under-replicated\n",
                e->short_of, e->chunks);
    for (size_t i = 0; i < LEVELS; i++)
        if (e->crowded[i])
            printf ("  %" PRIu64 " of %" PRIu64
                    " chunks have replicas that share a failure domain at location "
                    "level %zu, although other domains exist\n",
                    e->crowded[i], e->chunks, i + 1);
}

static void explain_stripes (const explainer_t *e)
{
    printf ("code %s requires all shards of each stripe, spread over failure domains: "
            "%s\n",
            e->code,
            e->stripes_short + e->stripes_crowded + e->stripes_weak >
                    e->stripes_accepted
                ? "not met"
                : "met");
    if (e->stripes_short)
        printf ("  %" PRIu64 " of %" PRIu64 " stripes lack a shard\n", e->stripes_short,
                e->stripes);
    if (e->stripes_crowded)
        printf ("  %" PRIu64 " of %" PRIu64
                " stripes would not survive the loss of one failure domain\n",
                e->stripes_crowded, e->stripes);
    if (e->stripes_weak)
        printf ("  %" PRIu64 " of %" PRIu64 " stripes %s%s\n", e->stripes_weak,
                e->stripes, e->gap,
                e->stripes_accepted == e->stripes_weak ? " (accepted)" : "");
}

static void explain_why (const explainer_t *e)
{
    if (e->chunks + e->stripes == 0)
        return;
    putchar ('\n');
    if (e->chunks)
        explain_replicas (e);
    if (e->stripes)
        explain_stripes (e);
    if (e->weakest == 0)
        puts ("parts of the file are unreadable");
    else if (e->weakest == 1 && e->needs_bucket)
        puts ("the file is readable only while its bucket is reachable");
    else if (e->weakest == 1)
        puts ("the loss of one more worker can make the file unreadable");
    else
        printf ("the file survives the loss of any %u worker%s\n", e->weakest - 1,
                e->weakest == 2 ? "" : "s");
}

/* --- JSON --- */

static json_t *row_json (const dfs_layout_t *layout, size_t i)
{
    const dfs_replica_t *r = &layout->chunk.replicas[i];
    const dfs_stored_t *stored = &layout->stored[i];
    json_t *row = json_object ();
    char time[64];

    json_object_set_new (row, "worker", out_text (r->name));
    json_object_set_new (row, "location", out_text (r->location));
    json_object_set_new (row, "verified_at",
                         r->verified_at_ns ? json_string (out_time_json (
                                                 r->verified_at_ns, time, sizeof time))
                                           : json_null ());
    json_object_set_new (row, "state", out_text (r->state));
    json_object_set_new (row, "usable", json_boolean (is_usable (r)));
    json_object_set_new (row, "bytes_stored",
                         stored->bytes ? out_number (stored->bytes) : json_null ());
    json_object_set_new (row, "compressed", json_boolean (stored->compressed));
    if (layout_is_shard (layout, i)) {
        json_object_set_new (row, "index", out_number (stored->shard));
        json_object_set_new (row, "parity",
                             json_boolean (stored->shard >= layout->data_shards));
    } else
        json_object_set_new (row, "bucket", json_boolean (stored->bucket));
    return row;
}

/* V is NULL for an inline chunk. */
static void explain_json (explainer_t *e, const dfs_layout_t *layout,
                          const verdict_t *v)
{
    const dfs_chunk_info_t *chunk = &layout->chunk;
    json_t *o = json_object (), *replicas = json_array (), *shards = json_array ();
    uint32_t workers = v ? v->redundancy.workers : 0;
    char code[LAYOUT_TEXT];

    json_object_set_new (o, "index", out_number (chunk->index));
    json_object_set_new (o, "id", out_text (chunk->id));
    json_object_set_new (o, "offset", out_number (chunk->offset));
    json_object_set_new (o, "size", out_number (chunk->size));
    json_object_set_new (o, "inline", json_boolean (chunk->inlined));
    json_object_set_new (o, "lost", json_boolean (v && workers == 0));
    for (size_t i = 0; i < chunk->n_replicas; i++)
        json_array_append_new (layout_is_shard (layout, i) ? shards : replicas,
                               row_json (layout, i));
    json_object_set_new (o, "replicas", replicas);
    json_object_set_new (o, "policy", *e->policy ? out_text (e->policy) : json_null ());
    json_object_set_new (o, "wanted", out_number (e->file.replicas));
    json_object_set_new (o, "rule", v ? out_text (v->rule) : json_null ());
    json_object_set_new (o, "unmet_level",
                         v && v->level ? out_number (v->level) : json_null ());
    json_object_set_new (o, "code",
                         layout->data_shards
                             ? out_text (layout_code_text (layout, code))
                             : json_null ());
    json_object_set_new (o, "lower_tolerance", json_boolean (v && v->weak));
    json_object_set_new (o, "shards", shards);
    json_object_set_new (o, "survives",
                         workers ? out_number (workers - 1) : json_null ());
    out_array_add (&e->json, o);
}

/* --- text --- */

/* Adds the cells that all rows of a chunk share. */
static void start_row (table_t *table, const dfs_chunk_info_t *chunk)
{
    table_add (table, "%" PRIu64, chunk->index);
    table_add (table, "%" PRIu64, chunk->offset);
    table_add (table, "%" PRIu64, chunk->size);
    table_add (table, "%.16s", chunk->id);
}

static void add_form (table_t *table, const dfs_layout_t *layout, size_t i)
{
    const dfs_stored_t *stored = &layout->stored[i];
    char text[LAYOUT_TEXT];

    table_add (table, "%s%s%s",
               layout_is_shard (layout, i)
                   ? layout_shard_text (layout, stored->shard, text)
               : stored->bucket ? "in a bucket"
                                : "replica",
               stored->compressed ? ", compressed" : "",
               layout->chunk.replicas[i].code == DFS_EDAMAGED ? ", damaged"
               : layout->chunk.replicas[i].code == DFS_ENOENT ? ", missing"
                                                              : "");
    if (stored->bytes)
        table_add (table, "%" PRIu64, stored->bytes);
    else
        table_add (table, "-");
}

static void add_survives (table_t *table, const verdict_t *v)
{
    if (v->redundancy.workers > 0)
        table_add (table, "%u", v->redundancy.workers - 1);
    else
        table_add (table, "-");
}

static void explain_text (explainer_t *e, const dfs_layout_t *layout,
                          const verdict_t *v)
{
    const dfs_chunk_info_t *chunk = &layout->chunk;
    char text[LAYOUT_TEXT];
    uint32_t listed = 0; /* a bit for each shard */

    if (!e->table) {
        e->table = table_new ("rrrllllllrr", stdout);
        table_row (e->table, "CHUNK", "OFFSET", "SIZE", "CHUNK ID", "WORKER", "STATE",
                   "LOCATION", "LAST VERIFIED", "FORM", "STORED", "SURVIVES", NULL);
    }
    if (!v || v->redundancy.workers == 0) {
        start_row (e->table, chunk);
        table_row (e->table, v ? "LOST" : "(inline in metadata)", "", "", "", "", "",
                   "", NULL);
    }
    for (size_t i = 0; v && i < chunk->n_replicas; i++) {
        const dfs_replica_t *r = &chunk->replicas[i];

        start_row (e->table, chunk);
        table_row (e->table, r->name, r->state, r->location,
                   r->verified_at_ns ? out_time (r->verified_at_ns, text, sizeof text)
                                     : "never",
                   NULL);
        add_form (e->table, layout, i);
        add_survives (e->table, v);
        if (layout_is_shard (layout, i))
            listed |= 1U << layout->stored[i].shard;
    }
    for (uint32_t i = 0; v && v->coded && i < layout_width (layout) && i < 32; i++)
        if (!(listed >> i & 1)) {
            start_row (e->table, chunk);
            table_row (e->table, "-", "", "", "", NULL);
            table_add (e->table, "%s, missing", layout_shard_text (layout, i, text));
            table_add (e->table, "-");
            add_survives (e->table, v);
        }
}

static int explain_chunk (const dfs_layout_t *layout, void *arg)
{
    explainer_t *e = arg;
    verdict_t verdict, *v = NULL;

    if (!layout->chunk.inlined) {
        verdict = judge (e, layout);
        v = &verdict;
    }
    if (tool_common.json)
        explain_json (e, layout, v);
    else
        explain_text (e, layout, v);
    return 0;
}

static void find_policy (explainer_t *e, dfs_t *dfs)
{
    dfs_policy_t *policies;
    dfs_error_t err;
    size_t n;

    if (dfs_policies (dfs, &policies, &n, &err) < 0)
        return;
    for (size_t i = 0; i < n; i++)
        if (policies[i].id == e->file.policy)
            memcpy (e->policy, policies[i].name, sizeof e->policy);
    free (policies);
}

int verb_explain (tool_call_t *call)
{
    dfs_status_t cluster = {0};
    explainer_t e = {.status = &cluster, .weakest = UINT32_MAX};
    dfs_error_t err = {0};
    int status = 0;
    char *path = path_remote (call->operands[0]);
    dfs_t *dfs = tool_open ();
    int rc = dfs_status (dfs, &cluster, &err);
    if (rc == 0)
        count_domains (&e, &cluster);
    if (rc == 0)
        rc = path_check (dfs, call->operands[0], path, true, &err);
    if (rc == 0)
        rc = dfs_stat (dfs, path, true, &e.file, &err);
    if (rc == 0)
        find_policy (&e, dfs);
    if (rc == 0)
        rc = dfs_layout (dfs, path, false, explain_chunk, &e, &err);
    if (tool_common.json)
        out_array_end (&e.json);
    else if (rc == 0 && !e.table)
        tool_say ("no chunks: the file is empty\n");
    table_destroy (&e.table);
    if (rc == 0 && !tool_common.json)
        explain_why (&e);
    dfs_stat_clear (&e.file);
    free (e.cluster.sites);
    dfs_status_clear (&cluster);
    if (rc < 0)
        status = tool_fail (path, &err);
    dfs_close (&dfs);
    free (path);
    return status;
}
