/* SPDX-License-Identifier: MPL-2.0 */
/* A cluster in a thread, without security and without disks, that does what it is told
 * to do wrong: what libdfs is tested against. Knobs are set between calls of the
 * library, or at any time where they are atomic. */
#ifndef T_UNIT_CLIENT_LIB_FAKE_LIB_FAKE_H
#define T_UNIT_CLIENT_LIB_FAKE_LIB_FAKE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "msgs/chunk_cipher.h"
#include "msgs/control.pb-c.h"
#include "msgs/copykey.h"
#include "msgs/frames/frame.h"
#include "msgs/transport/envelope.h"

#define FAKE_WORKERS 3
#define FAKE_CHUNKS  65536
#define FAKE_FILES   20000

typedef struct fake_chunk {
    copykey_t key;
    uint8_t *bytes; /* NULL: on its way, or forgotten */
    uint64_t length, got; /* GOT counts bytes of the stored form */
    uint32_t worker; /* it was granted to */
    uint64_t upload;
    uint32_t *crcs;
    bool whole;
    bool gone; /* it was whole, and no file had it */
    bool late; /* it was said to be lost, and not placed since */
} fake_chunk_t;

typedef struct fake_extent {
    uint64_t offset, length;
    int kind;
    uint8_t digest[32];
    uint64_t chunk_offset, chunk_length;
    chunk_cipher_t cipher;
    const uint8_t *data; /* inline: all of the content */
} fake_extent_t;

/* One version of a file. Each change adds one; the last of an inode counts. */
typedef struct fake_file {
    char path[300];
    uint64_t inode;
    fake_extent_t *extents;
    size_t n;
    uint64_t size, version, mtime_ns;
    uint32_t mode;
    char handle[24];
} fake_file_t;

typedef struct fake_knobs {
    atomic_uint delay_us; /* before placing and changing: time to gather more */
    atomic_uint fetch_delay_us; /* delays the next Fetch only */
    atomic_uint credit;   /* bytes; 0: no credit */
    atomic_uint inline_max;
    atomic_uint carry_replicas, refuse_carried;
    atomic_uint extent_page; /* extents in an answer */
    atomic_uint open_page;   /* files in an answer; 0: all */
    atomic_uint damage;      /* bit per worker: flips a byte of each piece it sends */
    atomic_int spoil;        /* frames that still come damaged, from whomever */
    atomic_int away;         /* pieces that no worker can send just now */
    atomic_int dead;     /* … as all who have them are dead, but for the first few */
    atomic_int unreported; /* the broker knows no replica of the next piece yet */
    atomic_uint refuse;  /* bit per worker: sends FRAME_REFUSE */
    atomic_uint overtake; /* frames arrive before the reply that names their worker */
    atomic_uint silent;  /* bit per worker: takes orders, sends nothing */
    atomic_uint reverse; /* frames of a piece come last first */
    atomic_uint twice;   /* each frame comes twice */
    atomic_uint hang_up; /* pieces after which the stream of worker 1 ends; 0: never */
    atomic_uint refuse_chunk; /* so many chunks are refused by their worker */
    atomic_uint shortage;     /* so many chunks are refused for a lack of workers */
    atomic_uint temporary;    /* those refusals are marked as temporary */
    atomic_uint lose_durable; /* so many chunks are said to be lost when whole */
    atomic_uint missing;      /* so many commits and stages say DFS_EMISSING */
    atomic_uint policy;       /* of the root since the welcome; 0: the default */
    atomic_uint expire;       /* the session is over: changes of it are refused */
    atomic_uint busy;         /* so many changes say DFS_EAGAIN */
    atomic_uint apply_limit;  /* changes say DFS_EAGAIN once so many are applied */
    atomic_uint busy_stat;    /* so many questions for a file */
    atomic_uint leaderless;   /* changes say DFS_ENOTLEADER */
    atomic_uint drop_answers; /* so many answers to changes never come, and the broker
                                 starts again each time */
    atomic_uint forget;       /* so many of these end the session as well */
    atomic_uint lapse;      /* so many sessions that somebody goes on with are others */
    atomic_uint frame_size; /* of streams; 0: FRAME_MAX */
    atomic_uint rewritten;  /* at this question for extents somebody has replaced the
                               file by a hole, and the version asked for is gone */
    atomic_uint list_gone;  /* so many later pages of listings say DFS_ESTALE */
    atomic_uint list_moved; /* so many are of another index */
    atomic_uint list_hollow; /* first pages of listings have no entries */
    atomic_uint hang_ups;    /* before it listens again somebody else at its port
                                takes so many connections and closes them */
    atomic_uint touch;       /* somebody has changed this inode */
    atomic_uint superseded; /* this many welcomes have an earlier incarnation */
    atomic_uint old;         /* its program is of release 1 */
    atomic_uint hold; /* the first answer to the change of this number gets lost… */
    atomic_uint hold_ahead; /* … and all of them until others are that far ahead */
    atomic_uint compress;   /* grants ask for compression */
    atomic_uint spread;     /* each worker sends a third of the frames of a piece */
    Dfs__KeyInfo *_Atomic key; /* the broker reports this key for every path */
    /* These have a bit for each worker: */
    atomic_uint compressed; /* it sends whole chunks compressed */
    atomic_uint hostile;    /* its cell tables are wrong, under correct CRCs */
    atomic_uint stall;      /* it sends only the first frame of a piece */
} fake_knobs_t;

typedef struct fake_counts {
    atomic_uint places, placed_items, changes, requests, applied, stages, fetches,
        opens, frames_in, hellos, resumed, credit_violations, cancels, seconds;
    atomic_uint not_avoided; /* late chunks asked for without avoiding who had them */
    atomic_uint writes, released, xattrs, stats, lists;
    atomic_uint carried, carry_refusals;
    atomic_uint outdated; /* commits that were placed under another policy */
    atomic_uint ahead;    /* the farthest number beyond one that had no answer */
    atomic_uint more;     /* frames that announced other chunks */
    atomic_uint behind_bulk; /* small chunks on a connection with large ones */
    atomic_ullong bytes_in;
} fake_counts_t;

typedef struct fake {
    fake_knobs_t knobs;
    fake_counts_t counts;
    char dir[64]; /* temporary; config is in it */
    char config[96];
    /* the thread's */
    void *ctx, *router, *wake;
    void *ingest[FAKE_WORKERS], *stream[FAKE_WORKERS];
    uint16_t port, ingest_port[FAKE_WORKERS], stream_port[FAKE_WORKERS];
    unsigned served[FAKE_WORKERS];
    int bulk_fd[FAKE_WORKERS]; /* the connection of the last large chunk */
    bool ready_sent[FAKE_WORKERS];
    fake_chunk_t *chunks;
    size_t n_chunks;
    fake_file_t *files;
    size_t n_files;
    uint8_t **inlined; /* contents */
    size_t n_inlined;
    fake_extent_t *staged;
    size_t n_staged;
    uint64_t done[70000]; /* results by request: version + 1 */
    route_t client;
    uint64_t session, index;
    unsigned turn;
    atomic_bool stop, restart;
    atomic_uint restarts; /* that are over */
    bool greeted;         /* since the last of them */
    unsigned long thread;
    arena_t *arena;
} fake_t;

fake_t *fake_new (void);
void fake_free (fake_t **self_p);
/* Closes every connection to the broker and listens again, soon. */
void fake_restart (fake_t *self);
/* The same, and waits until it is done. */
void fake_restart_now (fake_t *self);
/* The stored file, put together; NULL when there is none. Returns owned. */
uint8_t *fake_content (fake_t *self, const char *path, uint64_t *size);
/* Forgets the bytes of every chunk. */
void fake_forget (fake_t *self);

/* for the files of the fake */
fake_chunk_t *fake_chunk (fake_t *self, const uint8_t digest[32], bool make);
void fake_send (fake_t *self, Dfs__Envelope *env);
void fake_hang_up (fake_t *self);
void fake_ingest (fake_t *self, int worker);
void fake_fetch (fake_t *self, const Dfs__Envelope *env);
/* Worker 1 sends the first chunk of FILE as the piece ID. */
void fake_prefetch (fake_t *self, const fake_file_t *file, uint64_t id);
void fake_open (fake_t *self, const Dfs__Envelope *env);
void fake_key_lookup (fake_t *self, const Dfs__Envelope *env);
void fake_extents (fake_t *self, const Dfs__Envelope *env);
void fake_stat (fake_t *self, const Dfs__Envelope *env);
void fake_list (fake_t *self, const Dfs__Envelope *env);
const fake_file_t *fake_file (const fake_t *self, const void *path, size_t len);
/* The newest version: by a path from the root, or by inode. */
const fake_file_t *fake_find (const fake_t *self, const ProtobufCBinaryData *path,
                              uint64_t base);
const fake_file_t *fake_handle (const fake_t *self, const ProtobufCBinaryData *handle);
/* A new version of BEFORE (NULL: a new inode). */
fake_file_t *fake_version (fake_t *self, const char *path, const fake_file_t *before);
void fake_add_extents (fake_t *self, fake_extent_t **to, size_t *n, Dfs__Extent **from,
                       size_t m, Dfs__InlineData **data, size_t n_data);
/* Stores the chunks that OP carries. Returns false if it refuses them. */
bool fake_carry (fake_t *self, const Dfs__Op *op);
void fake_attr (const fake_file_t *file, Dfs__Attr *attr);
/* Makes and writes files; the answer's code. */
int fake_make (fake_t *self, const Dfs__OpMake *op, Dfs__OpResult *result);
int fake_write (fake_t *self, const Dfs__OpWrite *op, Dfs__OpResult *result);
int fake_setattr (fake_t *self, const Dfs__OpSetattr *op, Dfs__OpResult *result);
/* Removes nothing; of a file that is open it says so. */
void fake_unlink (const fake_t *self, const Dfs__OpUnlink *op, Dfs__OpResult *result);

#endif
