/* SPDX-License-Identifier: MPL-2.0 */
/* The annex imports a MinIO server that has the people and teams of the directory. Each
 * team may read its bucket. A person has a user and a service account, whose IDs begin
 * with the name, so a reused name brings the same IDs with other secrets. */
#include <stdlib.h>
#include <sys/stat.h>

#include "client/cli/import/iam.h"
#include "client/lib/dfs_people.h"
#include "common/memory.h"
#include "t/sim/people/people.h"

static struct minio_memory {
    unsigned generation[PEOPLE + 1]; /* of the secrets */
    unsigned services;               /* the people who have a service account */
    uint32_t user[NAMES];            /* the ID of each imported user in the annex */
    unsigned blocked;                /* the names that are disabled or removed there */
    unsigned listed;                 /* the buckets that dfs_dir_read has returned */
} m;

static char *id_of (unsigned person, bool service)
{
    return format ("name%u%s", w.people[person].name, service ? "-service" : "");
}

static char *secret_of (unsigned person)
{
    return format ("secret %u of person %u", m.generation[person], person);
}

static bool is_member (unsigned person, unsigned team)
{
    return w.teams[team].listed && w.teams[team].members & BIT (person);
}

static void write_export (void)
{
    json_t *files = json_pack ("{s:{}, s:{}, s:{}, s:{}, s:{}, s:{}, s:{}}", "users",
                               "svcaccts", "policies", "groups", "user_mappings",
                               "group_mappings", "stsuser_mappings"),
           *file;
    const char *name;

#define PUT(file, key, ...)                                                            \
    json_object_set_new (json_object_get (files, file), key, json_pack (__VA_ARGS__))
    EACH (person, PEOPLE) {
        if (!w.people[person].listed)
            continue;
        PUT ("users", id_of (person, false), "{s:s, s:s}", "secretKey",
             secret_of (person), "status",
             w.people[person].locked ? "disabled" : "enabled");
        if (m.services & BIT (person))
            PUT ("svcaccts", id_of (person, true), "{s:s, s:s, s:s, s:{s:s}}",
                 "secretKey", secret_of (person), "status", "on", "parent",
                 id_of (person, false), "claims", "sa-policy", "inherited-policy");
    }
    EACH (team, TEAMS) {
        json_t *members = json_array ();

        name = format ("team%u", team);
        EACH (person, PEOPLE)
            if (w.people[person].listed && is_member (person, team))
                json_array_append_new (members, json_string (id_of (person, false)));
        PUT ("groups", name, "{s:s, s:o}", "status", "enabled", "members", members);
        PUT ("group_mappings", name, "{s:s}", "policy", name);
        PUT ("policies", name, "{s:{s:s, s:s, s:s}}", "Statement", "Effect", "Allow",
             "Action", "s3:GetObject", "Resource", format ("arn:aws:s3:::%s/*", name));
    }
    json_object_foreach (files, name, file)
    {
        assert_ok (json_dump_file (file, format ("%s/%s.json", w.dir, name), 0));
    }
    json_decref (files);
}

/* Returns the key ID if it works, or NULL. */
static const Dfs__User *find_key (const char *id)
{
    EACH_IN_ANNEX (key)
        if (key->access && strcmp (key->access, id) == 0 && !key->removed &&
            !key->disabled && !annex_account (key->owner)->disabled)
            return key;
    return NULL;
}

static bool has_secret (const char *id, const char *secret)
{
    dfs_credential_t found;
    dfs_access_t access;

    assert_ok (dfs_access_lookup (annex_handle, id, &access, &found, NULL));
    free (access.dir);
    return strcmp (found.secret, secret) == 0;
}

static bool reaches (const Dfs__User *key, unsigned team)
{
    for (size_t i = 0; i < key->n_grants; i++)
        if (key->grants[i]->s3 && strstr (key->grants[i]->s3, format ("team%u/", team)))
            return true;
    return false;
}

/* Checks the account of PERSON after an import that has reported no failure. */
static void check_account (unsigned person, bool service)
{
    const char *id = id_of (person, service);
    const Dfs__User *key = find_key (id);
    bool works = false;

    EACH (team, TEAMS) {
        works |= is_member (person, team) && !w.people[person].locked;
        REQUIRE (!key || reaches (key, team) == is_member (person, team),
                 "%s has the wrong buckets", id);
    }
    REQUIRE (works == (key != NULL), "%s %s", id,
             works ? "has no key" : "is still valid");
    REQUIRE (!key || has_secret (id, secret_of (person)), "%s has an old secret", id);
}

static void import (void)
{
    const import_args_t args = {.root = "/minio", .delete_extra = chance (50)};
    unsigned exported[2] = {0}, stale = 0;

    write_export ();
    EACH (person, PEOPLE)
        stale += find_key (id_of (person, false)) &&
                 !has_secret (id_of (person, false), secret_of (person));
    const int status = iam_import (&args, w.dir);
    NOTE ("annex: import MinIO%s: %d", args.delete_extra ? " --delete" : "", status);
    annex_tally.renewals += status == 0 ? stale : 0;
    EACH (person, PEOPLE)
        for (int service = 0;
             w.people[person].listed && service <= !!(m.services & BIT (person));
             service++) {
            exported[service] |= BIT (w.people[person].name);
            if (status == 0)
                check_account (person, service);
        }
    for (unsigned name = 0; name < NAMES; name++)
        for (int service = 0; service < 2; service++) {
            const char *id = format ("name%u%s", name, service ? "-service" : "");
            const Dfs__User *key = find_key (id);

            if (key && !m.user[name])
                m.user[name] = key->owner;
            REQUIRE (!key || !(m.blocked & BIT (name)),
                     "the blocked user of %s is back", id);
            REQUIRE (!key || status || !args.delete_extra ||
                         exported[service] & BIT (name),
                     "%s has left, but is still valid", id);
        }
    const uint64_t state = cluster_fingerprint (&w.annex);
    iam_import (&args, w.dir);
    REQUIRE (cluster_fingerprint (&w.annex) == state,
             "a second import of MinIO changes accounts");
}

static void edit_user (void)
{
    const unsigned name = below (NAMES), kind = below (4);
    const Dfs__User *user = m.user[name] ? annex_account (m.user[name]) : NULL;

    if (!user || user->removed)
        return;
    const bool enables = kind > 1 && user->disabled;
    Dfs__OpUserEdit *edit =
        MESSAGE (OpUserEdit, op_user_edit, .name = format ("%s", user->name),
                 .new_name = kind == 0 ? format ("renamed%u", ++w.counter) : NULL,
                 .step = kind == 0   ? DFS__USER_STEP__USER_RENAME
                         : kind == 1 ? DFS__USER_STEP__USER_REMOVE
                         : enables   ? DFS__USER_STEP__USER_ENABLE
                                     : DFS__USER_STEP__USER_DISABLE);
    NOTE ("annex: %s %s",
          kind == 0   ? "rename"
          : kind == 1 ? "remove"
          : enables   ? "enable"
                      : "disable",
          edit->name);
    assert_ok (annex_apply (edit));
    if (kind > 0)
        m.blocked = enables ? m.blocked & ~BIT (name) : m.blocked | BIT (name);
}

void minio_create (void)
{
    m = (struct minio_memory){.services = below (256) << 1};
    assert_ok (ns_mkdir (&w.annex, "/minio"));
    EACH (team, TEAMS)
        assert_ok (ns_mkdir (&w.annex, format ("/minio/team%u", team)));
}

void minio_step (void)
{
    const unsigned kind = below (10), person = 1 + below (PEOPLE);

    if (kind < 2)
        m.generation[person]++;
    else if (kind < 4)
        m.services ^= BIT (person);
    else if (kind < 6)
        edit_user ();
    else
        import ();
}

/* --- the replacements for the listing of the imported buckets --- */
/* NOLINTBEGIN(*-reserved-identifier) */
#pragma GCC diagnostic ignored "-Wmissing-prototypes"
#pragma GCC diagnostic ignored "-Wunused-parameter"

dfs_t *__wrap_tool_open (void)
{
    return annex_handle;
}

dfs_dir_t *__wrap_dfs_dir_open (dfs_t *dfs, dfs_at_t at,
                                const dfs_dir_options_t *options, dfs_error_t *err)
{
    m.listed = 0;
    return (void *)dfs;
}

int __wrap_dfs_dir_read (dfs_dir_t *dir, const dfs_entry_t **entry, dfs_error_t *err)
{
    static dfs_entry_t bucket = {.attr.mode = S_IFDIR};

    bucket.path = format ("team%u", ++m.listed);
    *entry = &bucket;
    return m.listed <= TEAMS;
}

void __wrap_dfs_dir_close (dfs_dir_t **dir)
{
}

int __wrap_dfs_xattr_many (dfs_t *dfs, dfs_at_t at, dfs_xattr_t *xattrs, size_t n,
                           dfs_attr_t *attr, dfs_error_t *err)
{
    xattrs->value = memory_strdup ("server=1");
    return 0;
}
/* NOLINTEND(*-reserved-identifier) */
