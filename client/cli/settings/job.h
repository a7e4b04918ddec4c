/* SPDX-License-Identifier: MPL-2.0 */
/* The state of one export or import, on the main thread. A job keeps its first failure.
 * After that, it sends no request, so a failed read cannot shorten an export, and no
 * grant follows a failed restriction. Results are allocated in the job's arena. */
#ifndef CLIENT_CLI_SETTINGS_JOB_H
#define CLIENT_CLI_SETTINGS_JOB_H

#include <jansson.h>

#include "client/cli/settings/settings.h"
#include "client/lib/internal.h"
#include "client/tool/document/codec.h"
#include "common/map.h"
#include "common/units.h"
#include "msgs/message.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

/* The host in the record of a synchronization that an import has left without one. */
#define SETTINGS_LOST_HOST "the-old-cluster"

enum { SETTINGS_FORMAT = 1, SETTINGS_SIZE_MAX = 64 * MIB };

/* An import runs its steps twice: to validate them, and then to show or apply them. */
enum settings_pass { PASS_CHECK, PASS_SHOW, PASS_APPLY };

typedef struct settings_job {
    dfs_t *dfs;
    const settings_options_t *options;
    arena_t *arena;
    dfs_error_t err;
    char place[CODEC_PLACE]; /* the prefix of messages */
    /* settings_read_cluster sets these members. */
    Dfs__Doc__Settings *now; /* without directories */
    Dfs__AdminReply *policies;
    map_t *principals; /* the Dfs__User of each ID */
    const char *user;  /* the administrator who runs the job */
    /* Only an import uses the remaining members. */
    Dfs__Doc__Settings *wanted;
    json_t
        *dropped; /* its keys are the accounts that settings_drop_removed has removed */
    json_t *kept; /* see settings_kept_right */
    json_t *renamed; /* maps the names that the import changes to those of the file */
    struct settings_directory *directories;
    map_t *warned; /* the IDs of the policies whose paths get fewer snapshots */
    enum settings_pass pass;
    uint64_t changes, public_acls;
    bool incomplete, lacks_locks; /* a setting, or an object lock, was not imported */
    /* import_external.c uses these members. */
    struct settings_external **externals;
    size_t n_externals, skipped;
    dfs_error_t first_skipped;
} settings_job_t;

#define EDIT_USER(account, kind, ...)                                                  \
    MESSAGE (OpUserEdit, op_user_edit, .name = (account)->name,                        \
             .step = DFS__USER_STEP__USER_##kind, __VA_ARGS__)

/* --- job.c --- */

#define SETTINGS_PRINTF(n) __attribute__ ((format (printf, n, (n) + 1)))
char *settings_text (settings_job_t *self, const char *format, ...) SETTINGS_PRINTF (2);
void settings_enter (settings_job_t *self, const char *kind, const char *name);
#define CODEC(job)               (&(codec_t){(job)->arena, &(job)->err, (job)->place})
#define settings_fail(self, ...) codec_fail (CODEC (self), __VA_ARGS__)
/* Makes CALL, which reports to `&why`, unless the job has failed. */
#define SETTINGS_TRY(self, call)                                                       \
    do {                                                                               \
        dfs_error_t why = {0};                                                         \
        if (!(self)->err.code && (call) < 0)                                           \
            settings_fail (self, why.code, "%s", why.text);                            \
    } while (0)
/* Returns the reply to REQUEST, which is empty after a failure. */
void *settings_ask (settings_job_t *self, const void *request,
                    const ProtobufCMessageDescriptor *type);
/* Returns the attributes in RESULT, or NULL if its path is missing. */
const Dfs__Attr *settings_found (settings_job_t *self, const Dfs__StatResult *result);
const Dfs__Attr *settings_stat (settings_job_t *self, const char *path);
/* Calls EACH for the audit records after the version SINCE. */
void settings_read_audit (settings_job_t *self, uint64_t since,
                          void (*each) (settings_job_t *self,
                                        const Dfs__AuditRow *row));
/* Checks, shows or applies BODY, which is an operation or an Admin request. */
void settings_change (settings_job_t *self, const char *what, const void *body);
/* Only reports the refusal of a setting that cluster.cfg can forbid. */
void settings_offer (settings_job_t *self, const char *what, const void *body);
void settings_omit (settings_job_t *self, const char *place, const char *why);
Dfs__Op settings_op (const void *body);
/* Frees the job, and returns its result. */
int settings_finish (settings_job_t *self, dfs_error_t *err);
/* Returns the owned JSON in TEXT, which starts at LINE of its file, or NULL. */
json_t *settings_parse (settings_job_t *self, const char *text, uint64_t line);
#define SETTINGS_FIND(message, list, name)                                             \
    codec_find ((message)->list, (message)->n_##list, name)

/* --- describe.c --- */

void settings_read_cluster (settings_job_t *self);
/* PARENT is NULL for the root. */
Dfs__Doc__Directory *settings_read_directory (settings_job_t *self, const char *path,
                                              const Dfs__Attr *attr,
                                              const Dfs__Attr *parent);
char *settings_policy_name (settings_job_t *self, uint32_t id);
/* Returns 0 if the cluster has no such policy. */
uint32_t settings_policy_id (settings_job_t *self, const char *name);
/* Returns true if the file carries this extended attribute of a directory. */
bool settings_is_attribute (const char *name);
/* Returns OWNER/NAME for a program key, and NAME for a user. */
char *settings_key_name (settings_job_t *self, const Dfs__User *key);
/* Returns true for a user or a group of ALL, and for "everyone". */
bool settings_has_holder (const Dfs__Doc__Settings *all, const char *name);

/* --- import_external.c --- */

/* The wanted state of an external user or group. */
typedef struct settings_external {
    /* Without a name, the account is only disabled or emptied, and gives up its name to
     * any other one. A member of a group can be a local user. */
    Dfs__Doc__Account *wanted;
    bool group;
    bool adopt; /* it may convert the local account of its name */
    struct settings_external **members;
    size_t n_members;
    Dfs__User *now; /* NULL if the cluster lacks it */
} settings_external_t;

/* Returns the form of NAME in which letter case does not matter. */
char *settings_fold (settings_job_t *self, const char *name);
/* Reports the job's error as the fault of one account, and lets the job continue. Any
 * error other than a refusal remains. */
void settings_skip (settings_job_t *self);
/* Disables, creates and renames the job's external accounts, in this order. */
void settings_name_externals (settings_job_t *self);
/* Then sets their members and their missing numbers. A synchronization also enables
 * them. */
void settings_admit_externals (settings_job_t *self);
/* Fails the job if it has skipped a change. */
void settings_report_skipped (settings_job_t *self);
/* Returns a user or group whose present or earlier NUMBER is not for ACCOUNT, or NULL.
 */
const Dfs__User *settings_number_holder (const settings_job_t *self,
                                         const Dfs__User *account, uint32_t number);

/* --- removed.c --- */

/* Adds disabled accounts to an export, which reserve the numbers and the external IDs
 * that no account has any more. */
void settings_export_reserved (settings_job_t *self);
/* Removes the users who have left the cluster from the file of an import, together with
 * their permissions and credentials. */
void settings_drop_removed (settings_job_t *self);
/* Returns the permission on PATH that the file lists for an earlier local name of
 * the user NAME, or 0. The user may keep that much. */
Dfs__Right settings_kept_right (settings_job_t *self, const char *path,
                                const char *name);
/* Removes the credentials of the user NAME from the file. Returns true if it had any.
 */
bool settings_drop_credentials (settings_job_t *self, const char *name);

/* --- the steps of an import --- */

/* Requires that the file or the cluster has NAME (may be NULL) in LIST. */
#define SETTINGS_NEED(self, list, name)                                                \
    do {                                                                               \
        if ((name) && !SETTINGS_FIND ((self)->wanted, list, name) &&                   \
            !SETTINGS_FIND ((self)->now, list, name))                                  \
            settings_fail (self, DFS_EINVAL, "'%s' is not among the " #list, name);    \
    } while (0)
void settings_need_holder (settings_job_t *self, const char *name);
/* Warns, once for each policy FROM, if a path gets fewer snapshots with the policy TO.
 */
void settings_warn_of_schedule (settings_job_t *self, uint32_t from, const char *to);
void settings_check_path (settings_job_t *self, const char *path);

typedef void (settings_step_f) (settings_job_t *self);
settings_step_f settings_import_policies, settings_import_retention,
    settings_import_accounts, settings_import_limits, settings_import_key_limits,
    settings_import_protection, settings_import_buckets, settings_import_dir_limits,
    settings_import_grants, settings_import_entries, settings_import_acls,
    settings_import_file_servers;

#endif
