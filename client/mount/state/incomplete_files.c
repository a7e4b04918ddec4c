/* SPDX-License-Identifier: MPL-2.0 */
/* Any machine can repair a file, so a record is compared with the cluster before it
 * causes an error. The lock is not held during that request. */
#include "client/mount/state/incomplete_files.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "client/mount/state/shared.h"
#include "common/error.h"
#include "common/map.h"
#include "common/memory.h"

enum { RECORDS_MAX = 65536 };

typedef struct record {
    shared_record_t shared;
    uint64_t inode;
    file_failure_t failure;
    bool changed;  /* the file was written after the failure */
    bool was_read; /* after the failure */
    uint64_t ancestors[ANCESTORS_MAX];
    size_t n_ancestors; /* 0 if they are unknown, so that every directory counts */
    TAILQ_ENTRY (record) link;
} record_t;

struct incomplete_files {
    dfs_t *dfs;
    node_table_t *nodes;
    pthread_mutex_t lock; /* protects the following members */
    map_t *by_inode;
    TAILQ_HEAD (, record) records; /* the oldest first */
};

/* The caller holds the lock. */
static void remove_record (incomplete_files_t *self, uint64_t inode)
{
    record_t *record = map_remove (self->by_inode, inode);

    if (record)
        TAILQ_REMOVE (&self->records, record, link);
    shared_free (record);
}

/* Takes RECORD. The caller holds the lock. */
static void insert_record (incomplete_files_t *self, record_t *record)
{
    const record_t *old = map_get (self->by_inode, record->inode);
    if (old && old->failure.generation == record->failure.generation) {
        record->failure.lost |= old->failure.lost;
        record->failure.outdated |= old->failure.outdated;
        record->failure.is_new |=
            old->failure.is_new && old->failure.version == record->failure.version;
    }
    shared_publish (record, SHARED_INCOMPLETE);
    remove_record (self, record->inode);
    if (map_count (self->by_inode) == RECORDS_MAX)
        remove_record (self, TAILQ_FIRST (&self->records)->inode);
    map_put (self->by_inode, record->inode, record);
    TAILQ_INSERT_TAIL (&self->records, record, link);
}

incomplete_files_t *incomplete_files_new (dfs_t *dfs, node_table_t *nodes)
{
    incomplete_files_t *self = memory_zalloc (sizeof *self);

    self->dfs = dfs;
    self->nodes = nodes;
    pthread_mutex_init (&self->lock, NULL);
    self->by_inode = map_new (0);
    TAILQ_INIT (&self->records);
    record_t **saved = shared_list (SHARED_INCOMPLETE);
    for (size_t i = 0; saved[i]; i++)
        insert_record (self, saved[i]);
    free (saved);
    return self;
}

void incomplete_files_destroy (incomplete_files_t **self_p)
{
    incomplete_files_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->by_inode, shared_free);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void incomplete_files_add (incomplete_files_t *self, node_t *node,
                           file_failure_t failure)
{
    record_t *record = shared_alloc (sizeof *record);

    record->inode = node->inode;
    record->failure = failure;
    record->n_ancestors =
        node_table_ancestors (self->nodes, node, record->ancestors, ANCESTORS_MAX);
    pthread_mutex_lock (&self->lock);
    insert_record (self, record);
    pthread_mutex_unlock (&self->lock);
}

void incomplete_files_forget (incomplete_files_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    remove_record (self, inode);
    pthread_mutex_unlock (&self->lock);
}

void incomplete_files_note_reported (incomplete_files_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    record_t *record = map_get (self->by_inode, inode);
    if (record)
        record->failure.reported = true;
    pthread_mutex_unlock (&self->lock);
}

void incomplete_files_note_read (incomplete_files_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    record_t *record = map_get (self->by_inode, inode);
    if (record)
        record->was_read = true;
    pthread_mutex_unlock (&self->lock);
}

/* A program may resume its work, so a later write lifts most restrictions. It cannot
 * prove that lost data is back. An older file, such as a log, can be moved aside. */
static bool forbids (const record_t *record, enum file_use use)
{
    const file_failure_t *failure = &record->failure;

    if (failure->lost && !failure->reported)
        return true;
    if (use == FILE_USE_REPLACE)
        return failure->lost || failure->outdated || !record->changed;
    /* A database that recovers reads what remains of its journal, and syncs it. */
    if (record->changed || (use == FILE_USE_WRITER_SYNC && record->was_read))
        return false;
    return use == FILE_USE_NAME ? failure->is_new : failure->lost;
}

/* Updates RECORD with the attributes of its file, which are NULL if the file is gone.
 * Returns the error for USE, or 0. The caller holds the lock. */
static int judge (incomplete_files_t *self, record_t *record, const dfs_attr_t *attr,
                  enum file_use use, dfs_error_t *err)
{
    if (!attr || attr->generation > record->failure.generation) {
        remove_record (self, record->inode);
        return 0;
    }
    if (record->failure.version == UINT64_MAX) {
        record->failure.version = attr->version;
        record->failure.generation = attr->generation;
    }
    record->changed |= attr->version > record->failure.version;
    if (!forbids (record, use))
        return 0;
    record->failure.reported = true;
    return fail (err, record->failure.code, "some data of the file was not stored");
}

int incomplete_files_check (incomplete_files_t *self, uint64_t inode, enum file_use use,
                            dfs_error_t *err)
{
    dfs_attr_t attr;

    pthread_mutex_lock (&self->lock);
    record_t *record = map_get (self->by_inode, inode);
    const bool suspect = record && forbids (record, use);
    pthread_mutex_unlock (&self->lock);
    if (!suspect)
        return 0;
    int rc = dfs_at_stat (self->dfs, (dfs_at_t){inode, ""}, false, &attr, err);
    if (rc < 0 && rc != DFS_ESTALE && rc != DFS_ENOENT)
        return rc;
    pthread_mutex_lock (&self->lock);
    record = map_get (self->by_inode, inode);
    rc = record ? judge (self, record, rc == 0 ? &attr : NULL, use, err) : 0;
    pthread_mutex_unlock (&self->lock);
    return rc;
}

static bool is_below (const record_t *record, uint64_t directory)
{
    for (size_t i = 0; i < record->n_ancestors; i++)
        if (record->ancestors[i] == directory)
            return true;
    return record->n_ancestors == 0;
}

/* Returns a file below DIRECTORY whose record forbids a replacement, or 0. */
static uint64_t find_below (incomplete_files_t *self, uint64_t directory)
{
    pthread_mutex_lock (&self->lock);
    const record_t *record = TAILQ_FIRST (&self->records);
    while (record &&
           !(forbids (record, FILE_USE_REPLACE) && is_below (record, directory)))
        record = TAILQ_NEXT (record, link);
    const uint64_t inode = record ? record->inode : 0;
    pthread_mutex_unlock (&self->lock);
    return inode;
}

int incomplete_files_check_below (incomplete_files_t *self, uint64_t directory,
                                  dfs_error_t *err)
{
    uint64_t inode;
    int rc = 0;

    /* A successful check updates the record, which is therefore not found again. */
    while (rc == 0 && (inode = find_below (self, directory)))
        rc = incomplete_files_check (self, inode, FILE_USE_REPLACE, err);
    return rc;
}
