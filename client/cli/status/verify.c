/* SPDX-License-Identifier: MPL-2.0 */
/* verify: every copy is hashed again; what was damaged and came back is counted. */
#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/status/layout.h"
#include "client/cli/util/idset.h"
#include "client/cli/util/omitted.h"
#include "client/cli/verbs.h"
#include "client/tool/admin/buckets.h"
#include "client/tool/admin/node_versions.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

/* A chunk with bad copies: looked at again while the cluster repairs it. */
typedef struct broken {
    char *name;           /* of the file or version in which it was found */
    char *path, *version; /* as in file_job_t */
    char id[88];
    uint64_t index;
    size_t wanted; /* copies that it had or should have had */
    size_t good;   /* that were whole when last looked at */
    /* Not empty: the chunk is a stripe with this code, and the counts are shards. */
    char code[LAYOUT_TEXT];
    bool repaired;
    bool lost; /* nothing it could come back from */
} broken_t;

#define REPAIR_QUIET (10 * SEC) /* without any progress, but for --timeout */
#define REPAIR_LOOK  (500 * MS)
#define SHOWN_MAX    20 /* chunks with bad copies, in the text */

typedef struct verifier {
    const char *top;
    dfs_t *dfs;
    pthread_mutex_t lock; /* of everything below: many files are verified at a time */
    idset_t seen; /* hashes of the chunks counted so far, which files can share */
    uint64_t versions; /* noncurrent ones, which FILES does not count */
    uint64_t inlined; /* chunks that the metadata holds */
    uint64_t files, chunks, replicas, bytes, corrupt, missing, unreachable, repaired;
    uint64_t shards, complete, degraded, unreadable; /* the last three count stripes */
    broken_t *broken;
    size_t n_broken, cap_broken, n_lost;
    int status;
} verifier_t;

typedef struct file_job {
    verifier_t *v;
    char *path;
    char *version; /* the ID of a noncurrent version, or NULL */
    char *name;    /* for messages */
} file_job_t;

static bool is_intact (const dfs_replica_t *row)
{
    return row->code == DFS_OK;
}

static void bad_row (verifier_t *v, const char *path, const dfs_layout_t *layout,
                     size_t i)
{
    const dfs_chunk_info_t *chunk = &layout->chunk;
    const dfs_replica_t *row = &chunk->replicas[i];
    bool shard = layout_is_shard (layout, i);
    char text[LAYOUT_TEXT];

    if (row->code == DFS_EDAMAGED)
        v->corrupt++;
    else if (row->code == DFS_ENOENT || row->code == DFS_ELOST)
        v->missing++;
    else
        v->unreachable++;
    tool_error (path, "chunk %" PRIu64 " (%.16s…): %s%sworker %s: %s", chunk->index,
                chunk->id,
                shard ? layout_shard_text (layout, layout->stored[i].shard, text) : "",
                shard ? " on " : "", row->name,
                row->code != DFS_ENOENT ? dfs_error_text (row->code)
                : shard                 ? "the shard is missing"
                                        : "the replica is missing");
}

static void note_broken (verifier_t *v, const file_job_t *file,
                         const dfs_layout_t *layout, const redundancy_t *intact)
{
    const dfs_chunk_info_t *chunk = &layout->chunk;
    bool coded = layout_is_coded (layout, intact);
    size_t bad = 0, replicas = 0;
    for (size_t i = 0; i < chunk->n_replicas; i++) {
        int code = chunk->replicas[i].code;
        replicas += !layout_is_shard (layout, i);
        bad += code == DFS_EDAMAGED || code == DFS_ENOENT;
    }
    if (bad == 0)
        return;
    if (v->n_broken == v->cap_broken) {
        v->cap_broken = v->cap_broken ? 2 * v->cap_broken : 64;
        v->broken = realloc (v->broken, v->cap_broken * sizeof *v->broken);
        assert (v->broken);
    }
    broken_t *broken = &v->broken[v->n_broken++];
    *broken =
        (broken_t){.name = memory_strdup (file->name),
                   .path = memory_strdup (file->path),
                   .version = file->version ? memory_strdup (file->version) : NULL,
                   .index = chunk->index,
                   .wanted = coded ? layout_width (layout) : replicas,
                   .good = coded ? intact->shards : intact->replicas,
                   .lost = intact->workers == 0 && !chunk->inlined};
    if (coded)
        layout_code_text (layout, broken->code);
    v->n_lost += broken->lost;
    snprintf (broken->id, sizeof broken->id, "%s", chunk->id);
}

static void count_stripe (verifier_t *v, const char *path, const dfs_layout_t *layout,
                          const redundancy_t *intact)
{
    if (intact->shards >= layout_width (layout)) {
        v->complete++;
        return;
    }
    ++*(intact->decodable ? &v->degraded : &v->unreadable);
    tool_error (path,
                "chunk %" PRIu64 " (%.16s…): the stripe is %s: %u of %u shards are "
                "intact, and a read needs %u",
                layout->chunk.index, layout->chunk.id,
                intact->decodable ? "degraded" : "unreadable", intact->shards,
                layout_width (layout), layout->data_shards);
}

static void count_chunk (verifier_t *v, const file_job_t *file,
                         const dfs_layout_t *layout)
{
    const char *path = file->name;
    const dfs_chunk_info_t *chunk = &layout->chunk;
    redundancy_t intact = layout_redundancy (layout, is_intact);

    if (!idset_add (&v->seen, idset_text (0, chunk->id, strlen (chunk->id))))
        return;
    v->chunks++;
    v->inlined += chunk->inlined;
    v->bytes += chunk->size;
    if (chunk->n_replicas == 0 && !chunk->inlined) {
        v->missing++;
        tool_error (path, "chunk %" PRIu64 " (%.16s…): no replica is known",
                    chunk->index, chunk->id);
    }
    for (size_t i = 0; i < chunk->n_replicas; i++) {
        ++*(layout_is_shard (layout, i) ? &v->shards : &v->replicas);
        if (chunk->replicas[i].code < 0)
            bad_row (v, path, layout, i);
    }
    if (layout_is_coded (layout, &intact))
        count_stripe (v, path, layout, &intact);
    note_broken (v, file, layout, &intact);
    dfs_progress_t now = {.bytes = v->bytes};
    progress_update (&now, NULL);
}

static int verify_chunk (const dfs_layout_t *layout, void *arg)
{
    file_job_t *file = arg;
    if (progress_interrupted ())
        return DFS_ECANCELED;
    pthread_mutex_lock (&file->v->lock);
    count_chunk (file->v, file, layout);
    pthread_mutex_unlock (&file->v->lock);
    return 0;
}

static int file_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    file_job_t *file = arg;

    return progress_interrupted () ? DFS_ECANCELED
                                   : locate_version (dfs, file->path, file->version,
                                                     true, verify_chunk, file, err);
}

static void file_done (void *arg, int code, const dfs_error_t *err)
{
    file_job_t *file = arg;
    verifier_t *v = file->v;

    pthread_mutex_lock (&v->lock);
    /* Removed since it was listed: nothing to say. */
    bool gone = code == DFS_ENOENT && strcmp (file->name, v->top);
    if (code < 0 && code != DFS_ECANCELED && !gone)
        tool_worst (&v->status, tool_fail (file->name, err));
    *(file->version ? &v->versions : &v->files) += code == 0;
    pthread_mutex_unlock (&v->lock);
    free (file->name);
    free (file->version);
    free (file->path);
    free (file);
}

/* Takes PATH. */
static void verify_file (verifier_t *v, char *path, const char *version)
{
    file_job_t *file = calloc (1, sizeof *file);
    assert (file && path);
    *file = (file_job_t){.v = v,
                         .path = path,
                         .version = version ? memory_strdup (version) : NULL,
                         .name = bucket_version_name (path, version)};
    tool_start (v->dfs, file_run, file, file_done);
}

static int verify_version (const bucket_version_t *version, void *arg)
{
    if (!version->info.latest && !version->info.marker)
        verify_file (arg, memory_strdup (version->path), version->info.id);
    return progress_interrupted () ? DFS_ECANCELED : 0;
}

/* Verifies the noncurrent versions at and below PATH, if it is in a bucket. */
static void verify_versions (verifier_t *v, const char *path)
{
    bucket_path_t at;
    dfs_error_t err = {0};

    int rc = bucket_find (v->dfs, path, &at, &err);
    const bool versioned = at.settings.versioning != DFS_VERSIONING_OFF;
    if (versioned && tool_common.at) /* a version ID excludes a point in time */
        tool_error (path, "noncurrent versions are not checked with --at");
    else if (versioned)
        rc = bucket_versions (v->dfs, &at, true, verify_version, v, &err);
    bucket_path_clear (&at);
    if (rc >= 0 || rc == DFS_ECANCELED)
        return;
    wrap (&err, "cannot check the noncurrent versions");
    pthread_mutex_lock (&v->lock);
    tool_worst (&v->status, tool_fail (path, &err));
    pthread_mutex_unlock (&v->lock);
}

static int verify_entry (const char *rel, const dfs_stat_t *st,
                         const tree_entry_t *extra, void *arg)
{
    verifier_t *v = arg;
    char *path = path_join (v->top, rel);

    if (extra->is_bucket && !extra->denied)
        verify_versions (v, path);
    if (st->type == DFS_FILE)
        verify_file (v, path, NULL);
    else
        free (path);
    return progress_interrupted () ? DFS_ECANCELED : 0;
}

/* --- what came back --- */

static bool look_again (const dfs_layout_t *layout, broken_t *broken)
{
    redundancy_t intact = layout_redundancy (layout, is_intact);
    size_t good = *broken->code ? intact.shards : intact.replicas;
    bool better = good > broken->good;
    broken->good = good;
    broken->repaired = good >= broken->wanted;
    return better;
}

typedef struct look {
    verifier_t *v;
    const char *name;
    bool better;
} look_t;

static int look_chunk (const dfs_layout_t *layout, void *arg)
{
    look_t *look = arg;
    for (size_t i = 0; i < look->v->n_broken; i++) {
        broken_t *broken = &look->v->broken[i];
        if (!broken->repaired && !broken->lost &&
            strcmp (broken->name, look->name) == 0 &&
            strcmp (broken->id, layout->chunk.id) == 0)
            look->better |= look_again (layout, broken);
    }
    return progress_interrupted () ? DFS_ECANCELED : 0;
}

/* One look at the files of all that is still broken; true when anything got better. */
static bool look_round (verifier_t *v, dfs_t *dfs)
{
    look_t look = {.v = v};
    for (size_t i = 0; i < v->n_broken && !progress_interrupted (); i++) {
        bool first = !v->broken[i].repaired && !v->broken[i].lost;
        for (size_t k = 0; k < i && first; k++)
            first = v->broken[k].repaired || v->broken[k].lost ||
                    strcmp (v->broken[k].name, v->broken[i].name) != 0;
        if (!first)
            continue;
        dfs_error_t err = {0};
        look.name = v->broken[i].name;
        locate_version (dfs, v->broken[i].path, v->broken[i].version, false, look_chunk,
                        &look, &err);
    }
    return look.better;
}

static uint64_t count_repaired (const verifier_t *v)
{
    uint64_t n = 0;
    for (size_t i = 0; i < v->n_broken; i++)
        n += v->broken[i].repaired;
    return n;
}

/* The workers reported the damage when they found it; the cluster copies what it misses
 * by itself. A copy that came so was hashed on its way in. */
static void await_repair (verifier_t *v, dfs_t *dfs)
{
    uint64_t quiet_since = clock_mono ();
    uint64_t quiet =
        tool_common.timeout_ms ? tool_common.timeout_ms * MS : REPAIR_QUIET;
    while (v->repaired < v->n_broken - v->n_lost && !progress_interrupted () &&
           clock_mono () - quiet_since < quiet) {
        nanosleep (&(struct timespec){.tv_nsec = REPAIR_LOOK}, NULL);
        if (look_round (v, dfs))
            quiet_since = clock_mono ();
        v->repaired = count_repaired (v);
    }
}

static void free_broken (verifier_t *v)
{
    for (size_t i = 0; i < v->n_broken; i++) {
        free (v->broken[i].name);
        free (v->broken[i].path);
        free (v->broken[i].version);
    }
    free (v->broken);
}

/* What becomes of the damage that was found. */
static json_t *damage_json (const verifier_t *v)
{
    json_t *array = json_array ();
    for (size_t i = 0; i < v->n_broken; i++) {
        const broken_t *b = &v->broken[i];
        json_t *o = json_object ();
        json_object_set_new (o, "path", out_text (b->path));
        json_object_set_new (o, "version_id",
                             b->version ? out_text (b->version) : json_null ());
        json_object_set_new (o, "index", out_number (b->index));
        json_object_set_new (o, "id", out_text (b->id));
        json_object_set_new (o, "copies", out_number (b->wanted));
        json_object_set_new (o, "whole", out_number (b->good));
        json_object_set_new (o, "state",
                             out_text (b->lost       ? "lost"
                                       : b->repaired ? "replaced"
                                                     : "pending"));
        json_object_set_new (o, "code", *b->code ? out_text (b->code) : json_null ());
        json_array_append_new (array, o);
    }
    return array;
}

static void damage_text (const verifier_t *v)
{
    for (size_t i = 0; i < v->n_broken && i < SHOWN_MAX; i++) {
        const broken_t *b = &v->broken[i];
        char *shown = tool_shown (b->name);
        tool_say ("%s: chunk %" PRIu64 ": %zu of %zu %s intact, %s\n", shown, b->index,
                  b->good, b->wanted, *b->code ? "shards" : "replicas",
                  b->lost && *b->code ? "too few to rebuild the others"
                  : b->lost           ? "no intact replica to repair from"
                  : b->repaired       ? "repaired"
                                      : "repair pending");
        free (shown);
    }
    if (v->n_broken > SHOWN_MAX)
        tool_say ("… and %zu more (--json lists all of them)\n",
                  v->n_broken - SHOWN_MAX);
}

static void report_json (const verifier_t *v, const char *cipher)
{
    json_t *o = json_pack (
        "{s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:s,s:o}", "chunks", (json_int_t)v->chunks,
        "replicas", (json_int_t)v->replicas, "bytes", (json_int_t)v->bytes, "corrupt",
        (json_int_t)v->corrupt, "missing", (json_int_t)v->missing, "repaired",
        (json_int_t)v->repaired, "unreachable", (json_int_t)v->unreachable, "files",
        (json_int_t)v->files, "cipher", cipher, "damaged", damage_json (v));

    json_object_set_new (o, "versions", out_number (v->versions));
    json_object_set_new (o, "shards", out_number (v->shards));
    json_object_set_new (
        o, "stripes",
        json_pack ("{s:I,s:I,s:I}", "complete", (json_int_t)v->complete, "degraded",
                   (json_int_t)v->degraded, "unreadable", (json_int_t)v->unreadable));
    out_json (o);
}

static void verify_report (const verifier_t *v, const char *cipher)
{
    char bytes[32], shards[48] = "";

    if (tool_common.json) {
        report_json (v, cipher);
        return;
    }
    damage_text (v);
    if (v->versions > 0)
        tool_say ("noncurrent versions: %" PRIu64 "\n", v->versions);
    if (v->inlined > 0)
        tool_say ("small chunks in the metadata, which need no replica on a worker: "
                  "%" PRIu64 "\n",
                  v->inlined);
    if (v->shards > 0) {
        snprintf (shards, sizeof shards, ", %" PRIu64 " shards", v->shards);
        tool_say ("stripes as found: %" PRIu64 " complete, %" PRIu64
                  " degraded, %" PRIu64 " unreadable\n",
                  v->complete, v->degraded, v->unreadable);
    }
    tool_say ("%" PRIu64 " files, %" PRIu64 " chunks (%s), %" PRIu64
              " replicas%s: %" PRIu64 " corrupt, %" PRIu64 " missing, %" PRIu64
              " unreachable, %" PRIu64 " chunks repaired; encryption in transit: %s\n",
              v->files, v->chunks, units_format_size (bytes, sizeof bytes, v->bytes),
              v->replicas, shards, v->corrupt, v->missing, v->unreachable, v->repaired,
              cipher);
}

int verb_verify (tool_call_t *call)
{
    verifier_t v = {.lock = PTHREAD_MUTEX_INITIALIZER};
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    const char *operand = call->n > 0 ? call->operands[0] : "/";
    char *top = path_remote (operand);
    dfs_t *dfs = tool_open ();
    v.top = top;
    v.dfs = dfs;
    progress_begin ("verify", tool_common.quiet);
    int rc = path_check (dfs, operand, top, true, &err);
    if (rc == 0)
        rc = dfs_stat (dfs, top, true, &st, &err);
    if (rc == 0 && st.type == DFS_DIRECTORY)
        rc = omitted_list (dfs, top, verify_entry, &v, &v.status, &err);
    else if (rc == 0)
        verify_file (&v, strdup (top), NULL);
    if (rc == 0 || rc == DFS_ENOENT)
        verify_versions (&v, top);
    tool_finish (dfs);
    if (rc == DFS_ENOENT && v.versions > 0) /* a deleted path can have versions */
        rc = 0;
    await_repair (&v, dfs);
    progress_end ();
    if (rc < 0 && rc != DFS_ECANCELED)
        tool_worst (&v.status, tool_fail (top, &err));
    node_versions_t programs = {0};
    if (rc == 0 || v.files) {
        dfs_error_t why = {0};
        node_versions_query (dfs, &programs, &why);
        verify_report (&v, node_versions_cipher (&programs));
    }
    node_versions_clear (&programs);
    dfs_stat_clear (&st);
    dfs_close (&dfs);
    idset_clear (&v.seen);
    free_broken (&v);
    free (top);
    progress_finish_signal ();
    if (v.corrupt || v.missing)
        return dfs_error_status (DFS_EDAMAGED);
    if (v.unreachable || v.unreadable)
        tool_worst (&v.status, dfs_error_status (DFS_EUNAVAIL));
    return v.status;
}
