/* SPDX-License-Identifier: MPL-2.0 */
/* The annex imports the users of the office, mirrors /office, and takes it over. Its
 * administrator blocks remote users. The ID of an access key is "KEY-" and its person's
 * number, followed by a serial number. */
#include <stdlib.h>

#include "client/cli/remote/mirror_settings.h"
#include "client/lib/dfs_people.h"
#include "client/link/principals.h"
#include "client/link/remote_users.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"
#include "msgs/auth/names.h"
#include "t/sim/people/people.h"

#define INVITATION_KEY "\0the key of the cluster invitation"

annex_tally_t annex_tally;

/* An account of the office, which a rebuilt cluster gives another ID. */
typedef struct origin {
    unsigned cluster, id;
} origin_t;

static struct annex_memory {
    mirror_record_t tree;
    unsigned crowd;                 /* the number of people whose access changes */
    unsigned person[ACCOUNTS_MAX];  /* of each remote user */
    unsigned cluster[ACCOUNTS_MAX]; /* the office that it was last compared with */
    origin_t blocked[PEOPLE + 1];   /* the ID is 0 without a block */
    /* The office, as the mirror has last seen it. */
    struct office_snapshot {
        unsigned cluster, person[ACCOUNTS_MAX], right[PEOPLE + 1];
        char valid[ACCOUNTS_MAX][32]; /* the IDs of the access keys that work */
    } seen;
} a;

static bool is_remote_user (const Dfs__User *user)
{
    return user->origin && !user->removed && !user->group && !user->owner;
}

static const Dfs__User *find_user (const char *name)
{
    EACH_IN_ANNEX (user)
        if (is_remote_user (user) && strcmp (user->name, name) == 0)
            return user;
    return NULL;
}

static size_t common_machines (const Dfs__User *one, const Dfs__User *other)
{
    size_t n = 0;

    for (size_t i = 0; i < one->n_keys; i++)
        for (size_t k = 0; k < other->n_keys; k++)
            n += model_serial (one->keys[i]) == model_serial (other->keys[k]);
    return n;
}

/* --- the office --- */

/* The remaining steps after the loss of a laptop. */
static void reset_password (const Dfs__User *user, char *name)
{
    if (!user->web || !user->web->password)
        return;
    w.revoked[w.n_revoked++] =
        model_serial (&(Dfs__UserKey){.key = user->web->password->verifier});
    assert_ok (cluster_apply (MESSAGE (
        OpAccount, op_account, .step = DFS__ACCOUNT_STEP__ACCOUNT_INVITE, .name = name,
        WITH (secret, BYTES ("the digest of an invitation link")), WITH (for_ns, 1))));
    assert_ok (cluster_apply (MESSAGE (OpUserEdit, op_user_edit, .name = name,
                                       .step = DFS__USER_STEP__USER_FORGET,
                                       .label = format (NAMES_INVITATIONS))));
    NOTE ("reset the password of %s", name);
}

static void change_access (void)
{
    const unsigned person = 1 + below (a.crowd), kind = below (12);
    const Dfs__User *user = model_account (person);
    const Dfs__User *team = model_team (1 + below (TEAMS));
    char *name = user ? format ("%s", user->name) : NULL;

    if (user && kind < 3) {
        uint8_t key[32] = {(uint8_t)person};

        memcpy (key + 1, &(unsigned){++w.counter}, sizeof (unsigned));
        cluster_apply (MESSAGE (OpUserEdit, op_user_edit, .name = name,
                                .step = DFS__USER_STEP__USER_INVITE,
                                .label = format ("machine%u", w.counter),
                                WITH (key, ((ProtobufCBinaryData){sizeof key, key}))));
        NOTE ("give %s a machine", name);
    } else if (user && kind == 3 && user->n_keys > 0) {
        const Dfs__UserKey *key = user->keys[below ((unsigned)user->n_keys)];

        w.revoked[w.n_revoked] = model_serial (key);
        w.n_revoked +=
            cluster_apply (MESSAGE (OpUserEdit, op_user_edit, .name = name,
                                    .step = DFS__USER_STEP__USER_FORGET,
                                    .label = format ("%s", key->label))) == 0;
        NOTE ("revoke a machine of %s", name);
        reset_password (model_account (person), name);
    } else if (user && kind < 6) {
        char *id = format ("KEY-%u-%u", person, ++w.counter);

        cluster_apply (MESSAGE (
            OpKeyEdit, op_key_edit, .name = format ("key%u", w.counter), .owner = name,
            .access = id, WITH (secret, BYTES ("a secret with \\x41 and \\")),
            WITH (path, BYTES ("/office")), WITH (most, DFS__RIGHT__RIGHT_WRITE)));
        NOTE ("give %s the key %s", name, id);
    } else if (kind == 6) {
        EACH_ACCOUNT (key)
            if (key->owner && !key->removed && model_person (key) == person) {
                NOTE ("remove the key %s", key->access);
                dfs_program_remove (office_handle, format ("%s", key->name), NULL);
                break;
            }
    } else if (user && kind > 9) {
        char *wanted = format ("name%u", below (NAMES));

        if (!user->external &&
            dfs_user_rename (office_handle, name, wanted, NULL) == 0) {
            w.memory.names = ++w.counter;
            NOTE ("rename %s %s", name, wanted);
        }
    } else if ((user = kind == 7 ? team : user)) {
        const enum dfs_right right = chance (70) ? DFS_RIGHT_WRITE : DFS_RIGHT_NONE;

        NOTE ("share /office with %s: %d", user->name, right);
        dfs_share (office_handle, "/office", format ("%s", user->name), right, NULL);
    }
}

/* --- remote users --- */

/* A block belongs to an account of the office. After a rebuild, only a machine shows
 * which account that is. */
static void follow_blocks (void)
{
    EACH (person, PEOPLE) {
        const Dfs__User *original = model_account (person);
        origin_t *block = &a.blocked[person];
        bool stays =
            original && block->cluster == w.cluster && block->id == original->id;

        EACH_IN_ANNEX (user)
            stays |= original && block->id && is_remote_user (user) && user->disabled &&
                     common_machines (user, original);
        *block = (origin_t){w.cluster, stays ? original->id : 0};
    }
}

/* Nothing tells two people apart who have the same name and ID before and after a
 * rebuild. NAMES has the earlier name of each account. */
static void note_people (char *const *names)
{
    EACH_IN_ANNEX (user) {
        const Dfs__User *original =
            is_remote_user (user) ? cluster_account (user->origin) : NULL;

        if (original &&
            (!a.person[user->id] || (a.cluster[user->id] != w.cluster &&
                                     strcmp (names[user->id], user->name) == 0)))
            a.person[user->id] = model_person (original);
        a.cluster[user->id] = w.cluster;
    }
}

static void check_remote_users (void)
{
    EACH_IN_ANNEX (user)
        for (size_t i = 0; is_remote_user (user) && !user->disabled && i < user->n_keys;
             i++) {
            const unsigned person = user->keys[i]->key.data[0];
            const Dfs__User *original = cluster_account (user->origin);

            REQUIRE (a.person[user->id] == person, "%s has passed to another person",
                     user->name);
            REQUIRE (a.blocked[person].id != user->origin,
                     "the blocked person %u is back as %s", person, user->name);
            REQUIRE (original && !original->disabled &&
                         common_machines (user, original) == user->n_keys,
                     "%s has other machines than in the office", user->name);
        }
    EACH (person, PEOPLE) {
        const Dfs__User *original = model_account (person);

        if (!original || original->disabled || original->n_keys == 0)
            continue;
        const Dfs__User *user = find_user (format ("%s@office", original->name));
        REQUIRE (user && (user->disabled || user->n_keys == original->n_keys),
                 "%s@office lacks a machine", original->name);
    }
}

static void import_users (void)
{
    Dfs__UserKey *key = MESSAGE (UserKey, user_key, .label = format ("annex"),
                                 .key = {32, (uint8_t *)message_text (INVITATION_KEY)});
    char *names[ACCOUNTS_MAX] = {0};
    dfs_error_t err = {0};
    size_t n;

    assert_ok (cluster_apply (
        MESSAGE (OpCredentials, op_credentials,
                 .principal = MESSAGE (User, user, .name = format ("ada"), .n_keys = 1,
                                       .keys = &key))));
    EACH_IN_ANNEX (user)
        names[user->id] = is_remote_user (user) ? format ("%s", user->name) : NULL;
    follow_blocks ();
    const int rc = remote_users_sync (annex_handle, "", "office", &n, &err);
    NOTE ("annex: import the users: %s", rc < 0 ? err.text : "success");
    REQUIRE (rc == 0, "the import of users has failed");
    EACH_IN_ANNEX (user) {
        if (is_remote_user (user))
            NOTE ("    %u is %s, origin %u, %zu machines%s", user->id, user->name,
                  user->origin, user->n_keys, user->disabled ? ", blocked" : "");
        if (!names[user->id])
            continue;
        annex_tally.renames +=
            !user->removed && strcmp (names[user->id], user->name) != 0;
        annex_tally.replacements += user->removed && find_user (names[user->id]);
    }
    note_people (names);
    check_remote_users ();
    const uint64_t applied = namespace_applied (w.annex.ns);
    remote_users_sync (annex_handle, "", "office", &n, &err);
    REQUIRE (namespace_applied (w.annex.ns) == applied,
             "a second import of users writes to the log");
}

static void block_user (void)
{
    const unsigned person = 1 + below (a.crowd);

    import_users ();
    const Dfs__User *original = model_account (person);
    const Dfs__User *user =
        original ? find_user (format ("%s@office", original->name)) : NULL;
    if (!user)
        return;
    const bool blocks = !user->disabled;
    NOTE ("annex: %s %s", blocks ? "block" : "unblock", user->name);
    assert_ok (
        dfs_user_disable (annex_handle, format ("%s", user->name), blocks, NULL));
    a.blocked[person] = (origin_t){w.cluster, blocks ? original->id : 0};
}

/* --- the takeover --- */

static void record_office (void)
{
    dfs_error_t err = {0};

    NOTE ("annex: a round of the mirror%s",
          a.tree.is_primary ? ", after a demotion" : "");
    if (a.tree.is_primary)
        assert_ok (link_principals_withdraw (annex_handle, &a.tree, &err));
    a.tree.is_primary = false;
    EACH_IN_ANNEX (user)
        REQUIRE (!is_remote_user (user) || user->disabled ||
                     !cluster_right (annex_handle, user->name),
                 "%s keeps a permission of the takeover on the mirror", user->name);
    link_settings_t *settings = link_settings_load (annex_handle, a.tree.path, &err);
    assert_non_null (settings);
    assert_ok (link_settings_note (settings,
                                   &(tree_root_t){office_handle, a.tree.source}, "",
                                   &(tree_entry_t){.shares = ++w.counter}, &err));
    assert_ok (link_settings_save (settings, annex_handle, &err));
    link_settings_destroy (&settings);
    assert_true (link_principals_refresh (annex_handle, office_handle, "", &a.tree, 1,
                                          &err) > 0);
    a.seen = (struct office_snapshot){.cluster = w.cluster};
    EACH_ACCOUNT (user) {
        if (user->removed || user->group)
            continue;
        const unsigned person = a.seen.person[user->id] = model_person (user);
        if (!user->owner) /* a disabled user keeps permissions, but cannot use them */
            a.seen.right[person] = user->disabled
                                       ? DFS_RIGHT_WRITE
                                       : cluster_right (office_handle, user->name);
        else if (!user->disabled && !cluster_account (user->owner)->disabled)
            snprintf (a.seen.valid[user->id], sizeof *a.seen.valid, "%s", user->access);
    }
}

static void check_adopted_key (const Dfs__User *key)
{
    const unsigned person = model_person (key);
    const origin_t *block = &a.blocked[person];

    annex_tally.keys++;
    REQUIRE (strcmp (a.seen.valid[key->origin], key->access) == 0,
             "the takeover has copied %s, a key that was not valid", key->access);
    REQUIRE (a.person[key->owner] == person,
             "the key %s acts for another person in the annex", key->access);
    REQUIRE (block->cluster != a.seen.cluster || a.seen.person[block->id] != person,
             "the blocked person %u has the key %s", person, key->access);
}

static void take_over (void)
{
    dfs_error_t err = {0};

    if (!a.seen.cluster || a.tree.is_primary)
        return;
    const int rc = mirror_settings_adopt (annex_handle, &a.tree, true, &err);
    NOTE ("annex: take over: %s", rc < 0 ? err.text : "success");
    REQUIRE (rc == 0, "the takeover has failed");
    a.tree.is_primary = true;
    EACH_IN_ANNEX (user) {
        if (is_remote_user (user) && !a.cluster[user->id]) {
            a.person[user->id] = a.seen.person[user->origin];
            a.cluster[user->id] = a.seen.cluster;
        }
        if (is_remote_user (user) && !user->disabled) {
            const unsigned right = cluster_right (annex_handle, user->name);

            annex_tally.shares += right > 0;
            REQUIRE (right <= a.seen.right[a.person[user->id]],
                     "%s has more permission than in the office", user->name);
        }
    }
    EACH_IN_ANNEX (key)
        if (key->origin && key->owner && !key->removed && !key->disabled &&
            !annex_account (key->owner)->disabled)
            check_adopted_key (key);
    const uint64_t applied = namespace_applied (w.annex.ns);
    mirror_settings_adopt (annex_handle, &a.tree, true, &err);
    REQUIRE (namespace_applied (w.annex.ns) == applied,
             "a second takeover writes to the log");
}

/* --- the steps --- */

void annex_create (void)
{
    static char path[] = "/office", cluster[] = "office";

    a = (struct annex_memory){
        .tree = {.path = path, .cluster = cluster, .source = path}};
    a.crowd = chance (50) ? PEOPLE : 2;
    w.files = json_object ();
    ns_make (&w.annex);
    ns_seed (&w.annex);
    assert_ok (ns_mkdir (&w.annex, path));
}

void annex_step (void)
{
    const unsigned kind = below (100);

    if (kind < 55)
        change_access ();
    else if (kind < 70)
        import_users ();
    else if (kind < 78)
        block_user ();
    else if (kind < 90)
        record_office ();
    else
        take_over ();
}

/* --- the replacements for configuration files, and for the files of the annex --- */
/* NOLINTBEGIN(*-reserved-identifier) */
#pragma GCC diagnostic ignored "-Wmissing-prototypes"
#pragma GCC diagnostic ignored "-Wunused-parameter"

dfs_t *__wrap_remote_clusters_open (const char *config, const char *name,
                                    const dfs_options_t *options, dfs_error_t *err)
{
    return office_handle;
}

cluster_t *__wrap_cluster_load_client (const char *path, dfs_error_t *err)
{
    static cluster_t config = {.secure = true};

    return &config;
}

void __wrap_cluster_destroy (cluster_t **config)
{
}

int __wrap_keys_load_secret (const char *dir, const char *role, const char *name,
                             keypair_t *pair, dfs_error_t *err)
{
    *pair = (keypair_t){0};
    memcpy (pair->public_key, INVITATION_KEY, sizeof pair->public_key);
    return 0;
}

char *__wrap_clusters_own_name (void)
{
    return memory_strdup ("annex");
}

char *__wrap_clusters_config (const char *name)
{
    return memory_strdup ("");
}

/* The annex mirrors one tree, so no other tree is a primary. */
int __wrap_mirror_records_load (dfs_t *dfs, mirror_records_t *records, dfs_error_t *err)
{
    *records = (mirror_records_t){0};
    return 0;
}

int __wrap_mirror_records_taken_from (dfs_t *dfs, const char *cluster,
                                      const char *except, dfs_error_t *err)
{
    return 0;
}

int __wrap_dfs_get_memory (dfs_t *dfs, dfs_get_item_t *item, size_t max, void **data,
                           dfs_error_t *err)
{
    const char *text = json_string_value (json_object_get (w.files, item->source));

    if (!text)
        return fail (err, DFS_ENOENT, "no such file");
    item->size = strlen (*data = memory_strdup (text));
    return 0;
}

int __wrap_dfs_put_memory (dfs_t *dfs, dfs_put_item_t *item, const void *data,
                           size_t len, const dfs_put_options_t *options,
                           dfs_error_t *err)
{
    return json_object_set_new (w.files, item->dest, json_stringn (data, len));
}

int __wrap_dfs_unlink (dfs_t *dfs, const char *path, bool recursive, dfs_error_t *err)
{
    json_object_del (w.files, path);
    return 0;
}

int __wrap_dfs_mkdir (dfs_t *dfs, const char *path, uint32_t mode, bool parents,
                      dfs_error_t *err)
{
    return annex_apply (
        MESSAGE (OpMkdir, op_mkdir, .path = BYTES (path), WITH (parents, parents)));
}

/* The tree is one directory. */
int __wrap_tree_each (const tree_root_t *tree, const char *rel,
                      int (*each) (const tree_entry_t *entry, void *arg), void *arg,
                      dfs_error_t *err)
{
    return each (&(tree_entry_t){.type = DFS_DIRECTORY, .shares = 1, .path = ""}, arg);
}

int __wrap_tree_stat (const tree_root_t *tree, const char *rel, int flags,
                      tree_entry_t *out, dfs_error_t *err)
{
    *out = (tree_entry_t){0};
    return 0;
}
/* NOLINTEND(*-reserved-identifier) */
