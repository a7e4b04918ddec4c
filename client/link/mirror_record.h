/* SPDX-License-Identifier: MPL-2.0 */
/* Trees that are in two clusters: a file in /.dfs/trees for each, which dfs-link and
 * those who run the cluster read and write. Plain functions. */
#ifndef CLIENT_LINK_MIRROR_RECORD_H
#define CLIENT_LINK_MIRROR_RECORD_H

#include "client/lib/dfs.h"

#define MIRROR_RECORD_DIR "/.dfs/trees"

typedef struct tree {
    char *path;    /* here */
    char *cluster; /* the other one, as it is called here */
    char *source;  /* path there */
    char *id;      /* of that cluster, in hexadecimal digits */
    bool home;     /* changes are made here; before, they were made there */
    bool spread;   /* likewise: new directories are made in the clusters CLUSTER */
    bool lost;     /* home: the other one was not asked, and has yet to hear of it */
    bool late;     /* the other one took over while this one was away; what changed here
                      since is to be carried over, and nothing more is changed */
    bool people;   /* no directory: the people of CLUSTER come in here */
    uint64_t version, time_ns; /* of the other one that is here, whole; 0: none yet */
    uint64_t whole; /* of this one, at which all of PATH is as then; 0: not known */
    uint64_t bandwidth;        /* bytes a second; 0: no bound */
    char *hours;               /* "08:00-18:00" in which it holds; NULL: always */
    uint64_t remove_max;       /* names that may go in one round; 0: the usual */
    uint64_t check; /* when somebody asked that all of it is compared; 0: nobody waits */
    /* as dfs-link told it last */
    uint64_t seen_ns; /* that it was there; 0: never */
    uint64_t files_left, bytes_left, rate;
    uint64_t omitted; /* directories that it may not read at the primary */
    char *trouble; /* why it gets nowhere, or NULL */
    uint64_t record; /* version of the file; 0: there is none */
} mirror_record_t;

typedef struct trees {
    mirror_record_t *all; /* by their paths */
    size_t n;
} mirror_records_t;

int mirror_records_load (dfs_t *dfs, mirror_records_t *trees, dfs_error_t *err);
void mirror_records_clear (mirror_records_t *trees);

/* DFS_ENOENT: nothing is said of PATH. */
int mirror_record_load (dfs_t *dfs, const char *path, mirror_record_t *tree, dfs_error_t *err);
#define MIRROR_RECORD_TRIES 20 /* to change one that others change at the same time */
/* DFS_ECONFLICT or DFS_EEXIST: somebody else has changed it since it was loaded. */
int mirror_record_save (dfs_t *dfs, mirror_record_t *tree, dfs_error_t *err);
int mirror_record_remove (dfs_t *dfs, const char *path, dfs_error_t *err);
void mirror_record_clear (mirror_record_t *tree);
/* *FIELD, a text of a tree, becomes a copy of TEXT, which may be NULL. */
void mirror_record_set_text (char **field, const char *text);

/* Loads, has CHANGE made, and saves; again when somebody else was faster. CHANGE returns
 * a negative code to end it. */
int mirror_record_update (dfs_t *dfs, const char *path,
                 int (*change) (mirror_record_t *tree, void *arg, dfs_error_t *err), void *arg,
                 dfs_error_t *err);

/* The file of PATH. Returns owned. */
char *mirror_record_file (const char *path);

#endif
