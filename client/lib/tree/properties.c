/* SPDX-License-Identifier: MPL-2.0 */
/* Expands the table of properties, and sets the properties that need their own
 * requests. */
#include "client/lib/session/at.h"
#include "client/lib/tree/job.h"
#include "msgs/record.pb-c.h"

/* A struct with only the listed fields of a record is as large as the generated one. */
#define SCALAR(field, ...)                                                             \
    protobuf_c_boolean has_##field;                                                    \
    POINTER (field, __VA_ARGS__)
#define LIST(field, ...)                                                               \
    size_t n_##field;                                                                  \
    POINTER (field, __VA_ARGS__)
#define OWN(field) SCALAR (field, NOTHING, NEW)
#define POINTER(field, row, ...)                                                       \
    __typeof__ (((record_t *)0)->field) field[KEEP_##row >= 0];
#define CHECK_FIELDS(name)                                                             \
    do {                                                                               \
        typedef Dfs__##name record_t;                                                  \
        struct listed {                                                                \
            ProtobufCMessage base;                                                     \
            TREE_FIELDS_##name (SCALAR, POINTER, LIST)                                 \
        };                                                                             \
        _Static_assert(sizeof (struct listed) == sizeof (record_t),                    \
                       "a field of " #name " has no row in property_table.h");         \
    } while (0)

#define DESCRIBE(name, key, text, widens, has, set) {key, text, widens},
const tree_property_t tree_properties[TREE_ROWS] = {TREE_PROPERTIES (DESCRIBE)};

#define READ(name, key, text, widens, has, set) found |= (has) ? KEEP_##name : 0;
unsigned tree_properties_of (const tree_entry_t *e)
{
    unsigned found = 0;

    CHECK_FIELDS (RecAcl);
    CHECK_FIELDS (RecInode);
    CHECK_FIELDS (RecBucket);
    CHECK_FIELDS (BucketSettings);
    TREE_PROPERTIES (READ)
    return found;
}

static int set_private (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    return dfs_share_private (job->options.to.dfs, item->dest, true, err);
}

static int set_enforced_modes (const tree_job_t *job, tree_item_t *item,
                               dfs_error_t *err)
{
    return dfs_enforce_modes (job->options.to.dfs, item->dest, true, err);
}

static int set_policy (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    return dfs_policy_assign (job->options.to.dfs, item->dest, item->step.from.policy,
                              err);
}

static int set_bucket (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    dfs_bucket_t bucket = {0};
    int rc = dfs_bucket_get (job->options.from.dfs, (dfs_at_t){0, item->source},
                             &bucket, err);

    if (rc == 0)
        rc = dfs_bucket_set (job->options.to.dfs, item->dest, &bucket,
                             DFS_BUCKET_RULES |
                                 (bucket.versioning ? DFS_BUCKET_VERSIONING : 0) |
                                 (bucket.object_lock ? DFS_BUCKET_OBJECT_LOCK : 0),
                             err);
    if (rc == 0 &&
        bucket.n_notifications > 0) /* another cluster may lack the targets */
        rc = dfs_bucket_set (job->options.to.dfs, item->dest, &bucket,
                             DFS_BUCKET_NOTIFICATIONS, err);
    dfs_bucket_clear (&bucket);
    return rc;
}

typedef struct sharer {
    tree_root_t dest;
    dfs_error_t err;
} sharer_t;

static int copy_grant (const dfs_grant_t *grant, void *arg)
{
    sharer_t *self = arg;

    return dfs_share (self->dest.dfs, self->dest.path, grant->who, grant->right,
                      &self->err);
}

static int set_permissions (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    sharer_t sharer = {.dest = {job->options.to.dfs, item->dest}};
    const int rc = dfs_rights (job->options.from.dfs, item->source, NULL,
                               &(dfs_rights_t){0}, copy_grant, &sharer, err);

    return sharer.err.code ? fail_from (err, sharer.err.code, &sharer.err) : rc;
}

static int set_public (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    dfs_public_t grants = {0};
    int rc = dfs_public_get (job->options.from.dfs, item->source, &grants, err);

    if (rc == 0 && grants.document)
        rc = dfs_public_set (job->options.to.dfs, item->dest, &grants, err);
    dfs_public_clear (&grants);
    return rc;
}

static int set_quota (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    return dfs_quota_set (job->options.to.dfs, (dfs_at_t){0, item->dest},
                          item->step.from.quota_bytes, item->step.from.quota_files,
                          err);
}

static int set_user (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    char *owner = item->step.from.owner;
    tree_entry_t copy;
    int rc = tree_stat (&job->options.to, item->step.to.path, 0, &copy, err);

    if (rc == 0 && strcmp (copy.owner, owner) != 0)
        rc = at_change (job->options.to.dfs,
                        OP (setattr, .path = BYTES (item->dest), .owner = owner), err);
    tree_entry_clear (&copy);
    return rc;
}

static int set_remote (const tree_job_t *job, tree_item_t *item, dfs_error_t *err)
{
    return remote_path_link (job->options.to.dfs, item->dest, item->step.from.target,
                             err);
}

#define SETTER(name, key, text, widens, has, set) set,
int tree_set_properties (const tree_job_t *self, tree_item_t *item, unsigned which)
{
    static int (*const setters[]) (const tree_job_t *, tree_item_t *,
                                   dfs_error_t *) = {TREE_PROPERTIES (SETTER)};

    for (unsigned row = 0; row < TREE_ROWS && !item->removed; row++) {
        const tree_property_t *property = &tree_properties[row];
        const unsigned bit = 1u << row;
        const int rc =
            which & bit && setters[row] ? setters[row](self, item, &item->error) : 0;
        if (rc == DFS_EPERM && !property->widens && !(self->options.required & bit))
            item->lost |= bit;
        else if (rc < 0) {
            item->event.properties = bit;
            if (bit & KEEP_KEYS) /* their errors name the encryption */
                return rc;
            return wrap (&item->error, "cannot keep %s%s", property->text,
                         item->step.phase == TREE_DIRECTORY
                             ? ", so its files are not copied"
                             : "");
        }
    }
    return 0;
}
