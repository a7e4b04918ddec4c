/* SPDX-License-Identifier: MPL-2.0 */
/* Schedules and paces the daily check of all records (namespace/db/record_scan.h), and
 * the pass that wipes erased data (common/kv_file/wipe.h), which comes first.
 *
 * The check's own thread waits until a step is due and reads the step's pages from the
 * disk. The storage thread then performs the step on cached pages, and passes the turn
 * back. The two threads never work on the check at the same time.
 *
 * The file namespace/check holds the position and the last result. It is not synced,
 * because its loss only repeats work. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "broker/namespace/db/record_scan.h"
#include "broker/namespace/db/state.h"
#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/kv_file/wipe.h"
#include "common/log.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

#define START_DELAY   (2 * SEC) /* clients and other brokers are served first */
#define PERIOD        (24 * 3600 * SEC)
#define SAVE_INTERVAL (5 * SEC)
#define STEP_PAUSE    (4 * MS) /* with RECORD_SCAN_STEP, at most 8 MB/s */
#define PAUSE_FACTOR  3        /* the check uses the disk for a quarter of the time */
#define ALWAYS_BELOW  MIB      /* so small a namespace is checked after every start */

/* The content of the file, in the byte order of the host. */
typedef struct saved {
    record_scan_t scan;
    uint8_t hash[16];  /* SCAN is valid only for the state with this hash */
    uint64_t database; /* the inode number of data.mdb: a copy has not been checked */
    uint64_t finished; /* wall clock; 0: no check has succeeded */
    uint64_t altered;  /* the last check has found altered records */
    uint64_t wiped;    /* see selfcheck_wiped */
    uint64_t checksum;
} saved_t;

typedef struct selfcheck {
    storage_t *storage;
    char *path;
    saved_t saved;
    bool scanning; /* a scan has made at least one step */
    uint64_t saved_at;
    pthread_t thread;
    mailbox_t *in;
    atomic_bool ready; /* the storage thread has the turn */
    /* The storage thread sets these two before it passes the turn. */
    record_scan_t from;
    uint64_t delay;
} selfcheck_t;

/* --- the file --- */

static uint64_t checksum (const saved_t *saved)
{
    return map_hash_bytes (saved, offsetof (saved_t, checksum));
}

static uint64_t database_inode (const char *dir)
{
    char *path = memory_printf ("%s/namespace/data.mdb", dir);
    struct stat st;
    const uint64_t inode = stat (path, &st) == 0 ? st.st_ino : 0;

    free (path);
    return inode;
}

static void save (selfcheck_t *self)
{
    namespace_t *ns = self->storage->tables.ns;
    saved_t *saved = &self->saved;
    const int fd = io_open (self->path, O_WRONLY | O_CREAT, 0600, NULL);

    self->saved_at = clock_mono ();
    if (fd < 0)
        return;
    memcpy (&saved->scan, record_scan_of (ns), sizeof saved->scan);
    namespace_hash (ns, saved->hash);
    saved->checksum = checksum (saved);
    io_pwrite (fd, saved, sizeof *saved, 0, NULL);
    io_close (fd);
}

static void load (selfcheck_t *self)
{
    namespace_t *ns = self->storage->tables.ns;
    const uint64_t database = database_inode (self->storage->config.dir);
    saved_t *saved = &self->saved;
    const int fd = io_open (self->path, O_RDONLY, 0, NULL);
    uint8_t hash[16];

    if (fd < 0 || io_pread (fd, saved, sizeof *saved, 0, NULL) < 0 ||
        saved->checksum != checksum (saved) || saved->database != database ||
        saved->scan.key_len > sizeof saved->scan.key)
        *saved = (saved_t){.database = database};
    if (fd >= 0)
        io_close (fd);
    namespace_hash (ns, hash);
    if (memcmp (hash, saved->hash, sizeof hash) == 0)
        *record_scan_of (ns) = saved->scan;
}

void selfcheck_save (selfcheck_t *self)
{
    if (self && self->scanning && !namespace_dirty (self->storage->tables.ns))
        save (self);
}

uint64_t selfcheck_wiped (const selfcheck_t *self)
{
    return self->saved.wiped;
}

/* --- the thread of the check --- */

/* Returns false if the thread must stop. The only other mail passes the turn. */
static bool wait_for_mail (selfcheck_t *self, int timeout_ms)
{
    mail_t *mail;

    do
        mail = mailbox_wait (self->in, timeout_ms);
    while (!mail && timeout_ms < 0);
    const bool stop = mail && mail->kind == MAIL_STOP;
    mail_free (mail);
    return !stop;
}

static void *run (void *arg)
{
    selfcheck_t *self = arg;
    namespace_t *ns = self->storage->tables.ns;
    uint64_t busy = 0;

    while (wait_for_mail (self, (int)((self->delay + PAUSE_FACTOR * busy) / MS))) {
        const uint64_t start = clock_mono ();
        dfs_error_t ignored; /* the step itself meets any lasting error */

        if (self->storage->wiping)
            kv_wipe_read (ns->view.kv);
        else
            record_scan_prefetch (ns, &self->from, &ignored);
        busy = clock_mono () - start;
        atomic_store (&self->ready, true);
        storage_push (self->storage, mail_new (MAIL_CHECKED, sizeof (mail_checked_t)));
        if (!wait_for_mail (self, -1))
            break;
    }
    return NULL;
}

/* --- the storage thread --- */

static void finish (selfcheck_t *self, int result, const dfs_error_t *err)
{
    if (self->scanning && result == SCAN_INTACT)
        log_info ("check_finished", "result=intact");
    self->scanning = false;
    self->delay = PERIOD;
    memset (record_scan_of (self->storage->tables.ns), 0, sizeof (record_scan_t));
    if (result < 0)
        log_error ("namespace_unread", "err=\"%s\"", err->text);
    if (result == DFS_ENOMEM || result == DFS_EUNAVAIL) { /* no evidence of damage */
        self->delay = START_DELAY;
        return;
    }
    self->saved.altered = result == SCAN_ALTERED;
    self->saved.finished = result == SCAN_INTACT ? clock_wall () : 0;
    save (self);
    mailbox_push (self->storage->config.out,
                  mail_checked_new (result != SCAN_INTACT, false));
}

static uint64_t first_delay (const selfcheck_t *self)
{
    const uint64_t now = clock_wall (), finished = self->saved.finished;

    if (self->scanning || finished > now || now - finished >= PERIOD - START_DELAY ||
        namespace_size (self->storage->tables.ns) < ALWAYS_BELOW)
        return START_DELAY;
    return PERIOD - (now - finished);
}

static void wipe (selfcheck_t *self, const view_t *view)
{
    dfs_error_t err;
    const int rc = kv_wipe_step (view->kv, view->txn, &err);

    self->delay = rc < 0 ? SAVE_INTERVAL : STEP_PAUSE;
    if (rc < 0 && error_passes (rc))
        log_warn ("wipe_postponed", "err=\"%s\"", err.text);
    else if (rc < 0) {
        storage_failed (self->storage); /* reports damage as such */
        storage_give_up (self->storage, &err);
    } else if (rc == 0) {
        log_info ("namespace_wiped", "index=%" PRIu64, self->storage->wiping);
        self->saved.wiped = self->storage->wiping;
        self->storage->wiping = 0;
        self->delay = first_delay (self);
        save (self);
    }
    mailbox_push (self->in, mail_new (MAIL_CHECKED, sizeof (mail_checked_t)));
}

void selfcheck_step (selfcheck_t *self)
{
    /* The mail may come from the check of a namespace that was closed since. */
    if (!self || self->storage->broken || !atomic_exchange (&self->ready, false))
        return;
    namespace_t *ns = self->storage->tables.ns;
    if (self->storage->wiping) {
        wipe (self, &ns->view);
        return;
    }
    dfs_error_t err;
    const int result = record_scan_step (ns, &err);

    if (result == SCAN_CONTINUES) {
        if (!self->scanning)
            log_info ("check_started", "bytes=%" PRIu64, namespace_size (ns));
        self->scanning = true;
        self->delay = STEP_PAUSE;
        if (clock_mono () - self->saved_at >= SAVE_INTERVAL)
            selfcheck_save (self);
    } else
        finish (self, result, &err);
    self->from = *record_scan_of (ns);
    mailbox_push (self->in, mail_new (MAIL_CHECKED, sizeof (mail_checked_t)));
}

selfcheck_t *selfcheck_new (storage_t *storage)
{
    selfcheck_t *self = memory_zalloc (sizeof *self);

    self->storage = storage;
    self->path = memory_printf ("%s/namespace/" RECORD_SCAN_FILE, storage->config.dir);
    load (self);
    if (self->saved.altered) /* a restart must not hide the result */
        mailbox_push (storage->config.out, mail_checked_new (true, false));
    self->from = *record_scan_of (storage->tables.ns);
    self->scanning = self->from.table || self->from.key_len;
    self->delay = storage->wiping ? 0 : first_delay (self);
    self->in = mailbox_new ();
    if (pthread_create (&self->thread, NULL, run, self))
        abort ();
    return self;
}

void selfcheck_destroy (selfcheck_t **self_p)
{
    selfcheck_t *self = *self_p;

    if (!self)
        return;
    mailbox_push (self->in, mail_new (MAIL_STOP, sizeof (mail_t)));
    pthread_join (self->thread, NULL);
    selfcheck_save (self);
    mailbox_destroy (&self->in, mail_free);
    free (self->path);
    free (self);
    *self_p = NULL;
}
