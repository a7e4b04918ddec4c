/* SPDX-License-Identifier: MPL-2.0 */
/* Passes a session with its locks and open files to another process, for the upgrade of
 * a mount (doc/design/mount-upgrade.md). The same function saves and loads each part,
 * so the two directions cannot differ. One thread uses a handover. This header is not
 * installed. */
#ifndef CLIENT_LIB_HANDOVER_H
#define CLIENT_LIB_HANDOVER_H

#include <stdio.h>
#include <stdlib.h>

#include "client/lib/internal.h"

/* Raise this number with every change to the fields, and transfer a new field only if
 * handover_t.version has it. */
enum { HANDOVER_VERSION = 2 };

typedef struct handover {
    FILE *stream; /* the saving process checks it for errors */
    bool loading;
    uint32_t version;
    /* The session, between handover_session and handover_resume. */
    uint64_t session, heard_at, last_message, last_piece, lock_token;
    bool holds;
} handover_t;

typedef struct handover_field {
    void *at;
    size_t size;
} handover_field_t;

/* Saves or loads each FIELD (name). */
#define HANDOVER(self, ...)                                                            \
    handover_fields (self, (handover_field_t[]){__VA_ARGS__, {0}})
#define FIELD(name) ((handover_field_t){(void *)(uintptr_t)(&(name)), sizeof (name)})

static inline void handover_fields (handover_t *self, const handover_field_t *fields)
{
    for (; fields->size; fields++)
        if (!self->loading)
            fwrite (fields->at, fields->size, 1, self->stream);
        else if (fread (fields->at, fields->size, 1, self->stream) != 1)
            abort (); /* the format has changed without a new version */
}

/* These functions save and return their argument, or return the loaded value. A text
 * may be NULL, and the caller frees the returned copy. */
uint64_t handover_number (handover_t *self, uint64_t number);
char *handover_text (handover_t *self, const char *text);

/* Transfers the version and the identity of DFS. Loading fails unless this process can
 * continue the session. */
int handover_begin (handover_t *self, dfs_t *dfs, dfs_error_t *err);
/* Transfers the session and its locks. Saving first waits until they are durable. */
int handover_session (handover_t *self, dfs_t *dfs, dfs_error_t *err);
/* Transfers a committed file, without a request. FILE is NULL for loading. */
dfs_file_t *handover_file (handover_t *self, dfs_t *dfs, dfs_file_t *file);
/* Moves the idle handle DFS to the loaded session, whose process has ended. STATE is as
 * in client_open_session. */
void handover_resume (handover_t *self, dfs_t *dfs, session_state_t *state);

#endif
