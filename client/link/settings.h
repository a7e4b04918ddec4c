/* SPDX-License-Identifier: MPL-2.0 */
/* A mirror's record of its primary's directories: their quotas, permissions and
 * public grants, and which of them the mirror may not read. A takeover needs these
 * settings when the primary may be lost. The record is a JSON file in the private
 * directory
 * /.dfs/settings. One thread at a time may use a record. */
#ifndef CLIENT_LINK_SETTINGS_H
#define CLIENT_LINK_SETTINGS_H

#include <jansson.h>

#include "client/lib/tree/plan.h"
#include "client/link/mirror_record.h"

/* The functions below access one KIND of JSON record of the mirror at PATH. A missing
 * record is an empty object, which the caller owns. Saving NULL removes the record. */
#define LINK_DIRECTORIES ""
#define LINK_PRINCIPALS  ".principals"
#define LINK_ADOPTED     ".adopted" /* the settings that the last takeover has added */
#define LINK_KEPT        ".kept"    /* by inode, the access that a demotion has left */
#define LINK_PROTECTED   ".protected" /* the protections that came from the primary */
#define LINK_PLACES      ".places"    /* see protection.h */
#define LINK_MORE_COPIES ".copies"    /* see protection.h */
#define LINK_REBUILT     ".rebuilt" /* in a rebuilt cluster, the primary's LINK_ADOPTED */
/* These members of LINK_ADOPTED cannot be names of users. */
#define LINK_PUBLIC  ":public"
#define LINK_QUOTA   ":quota"
#define LINK_UNNOTED ":private" /* by inode, if LINK_DIRECTORIES lacks that setting */
#define LINK_HOLDERS ":holders"
#define LINK_IDS     ":ids"    /* the local ID of each name, which may change */
#define LINK_COPIES  ":copies" /* see protection.h */
#define LINK_KEYS    ":keys"   /* the imported keys and groups, as they were listed */
#define LINK_FORMER  ":former" /* LINK_KEYS after "mirror remove" */
#define LINK_EARLY   ":early"  /* the takeover has preceded the first round */
#define LINK_LOST    ":lost"   /* the old primary's principals, without secrets */
int link_record_load (dfs_t *dfs, const char *path, const char *kind, json_t **out,
                      dfs_error_t *err);
int link_record_save (dfs_t *dfs, const char *path, const char *kind,
                      const json_t *value, dfs_error_t *err);

typedef struct link_settings link_settings_t;

/* Loads the record of the mirror at PATH. A missing record is treated as empty. */
link_settings_t *link_settings_load (dfs_t *dfs, const char *path, dfs_error_t *err);
void link_settings_destroy (link_settings_t **self_p);
/* Stores the record if it has changed. */
int link_settings_save (link_settings_t *self, dfs_t *dfs, dfs_error_t *err);

/* Begins a comparison of the whole tree, which may be a DEMOTED primary. */
void link_settings_begin (link_settings_t *self, bool demoted);
/* Records the settings of the directory PATH of FROM, which a comparison has visited.
 * Fetches its permissions if they have changed. */
int link_settings_note (link_settings_t *self, const tree_root_t *from,
                        const char *path, const tree_entry_t *extra, dfs_error_t *err);
/* Drops the directories that PLAN removes. If FULL is true, the whole tree was compared
 * completely, and all directories that were not visited are dropped too. */
void link_settings_end (link_settings_t *self, const tree_job_t *plan, bool full);

/* Writes LINK_KEPT and LINK_PLACES for TREE, before that primary becomes a mirror. */
int link_settings_keep (const tree_root_t *tree, dfs_error_t *err);
/* LINK_RESET also ends all access that was given on the mirror. LINK_STRICT ends the
 * access of the users whom HOLDERS lacks, and LINK_ALL also that of "everyone". */
enum {
    LINK_RESET = 1,
    LINK_DRY_RUN = 2,
    LINK_STRICT = 4,
    LINK_BY_NAME = 8,
    LINK_ALL = 16
};
/* Lowers the access to DIR in the mirror TREE to that in the record. The result is
 * positive if DIR had more. HOLDERS is the member LINK_HOLDERS of the new primary's
 * LINK_ADOPTED, or NULL for that of an earlier call. */
int link_settings_limit (link_settings_t *self, dfs_t *dfs, const mirror_record_t *tree,
                         const tree_entry_t *dir, json_t *holders, int flags,
                         dfs_error_t *err);
/* Returns 1 if the access to the directory MINE differs from that to PATH in BASE. Then
 * lowers the access to THEIRS to mine, unless HOLDERS, which maps their IDs to mine, is
 * NULL. If FLAGS is LINK_ALL instead of 0, the access always counts as different. */
int link_settings_merge (const link_settings_t *base, const char *path,
                         const tree_root_t *mine, const tree_root_t *theirs,
                         const json_t *holders, int flags, dfs_error_t *err);
/* Gives each permission in the record to the entry of PRINCIPALS to which HOLDERS maps
 * its ID, or drops it. The result must not be saved. */
void link_settings_translate (link_settings_t *self, const json_t *holders,
                              const json_t *principals);

typedef struct link_share {
    const char *who;
    enum dfs_right right;
    uint32_t id; /* of WHO in the primary; 0: unknown */
} link_share_t;

typedef struct link_setting {
    const char *path; /* relative to the mirror; "" is its top */
    bool omitted;     /* the mirror may not read the directory */
    uint64_t quota_bytes, quota_files;
    const link_share_t *shares;
    size_t n_shares;
    dfs_public_t public_grants; /* the document is NULL if there are none */
    bool is_private, enforces_modes;
} link_setting_t;

void link_settings_each (const link_settings_t *self,
                         void (*each) (const link_setting_t *setting, void *arg),
                         void *arg);
/* Returns the number of omitted directories. */
uint64_t link_settings_omitted (const link_settings_t *self);

#endif
