/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that a number keeps its person, and that nobody returns as a side effect. Each
 * seed draws changes of a directory, actions of an administrator, synchronizations,
 * exports and imports. The client's code runs against a real namespace, and model.c
 * checks each step. A second search adds the importers of annex.c and minio.c.
 * SIM_LEVEL selects another format level. */
#include <stdlib.h>

#include "client/cli/directory/directory.h"
#include "common/hash/digest.h"
#include "msgs/auth/account.h"
#include "msgs/level.h"
#include "t/lib/remove_tree.h"
#include "t/lib/seeds.h"
#include "t/sim/people/people.h"

enum { STEPS = 40, SEEDS = 300, LONG_SEEDS = 10000, HUNTED_SEEDS = 1000 };
enum { ANNEX_STEPS = 120, ANNEX_SEEDS = 200, LONG_ANNEX_SEEDS = 5000 };

world_t w;
static struct {
    uint64_t complete, skipping, refused, imports, restores;
} tally;

/* --- the directory --- */

static void set_value (json_t *entry, const char *attribute, const char *value)
{
    if (!json_object_get (entry, attribute))
        json_object_set_new (entry, attribute, json_array ());
    json_array_append_new (json_object_get (entry, attribute), json_string (value));
}

// NOLINTNEXTLINE(*-reserved-identifier)
json_t *__wrap_directory_search (const json_t *source, bool groups, dfs_error_t *err);
json_t *__wrap_directory_search (const json_t *source, bool groups, dfs_error_t *err)
{
    (void)source;
    if (groups && w.groups_fail) {
        fail (err, DFS_ESYS, "cannot read the groups");
        return NULL;
    }
    json_t *all = json_array ();
    EACH (i, groups ? TEAMS : PEOPLE) {
        const entry_t *from = groups ? &w.teams[i] : &w.people[i];
        const char *id = format ("%s-%u", groups ? "group" : "id", i);

        if (!from->listed)
            continue;
        json_t *to = json_object ();
        json_array_append_new (all, to);
        set_value (to, "dn", id);
        set_value (to, "entryuuid", id);
        set_value (to, groups ? "cn" : "uid",
                   groups ? format ("team%u", i) : format ("name%u", from->name));
        set_value (to, groups ? "gidnumber" : "uidnumber",
                   format ("%u", (groups ? FIRST_GID : FIRST_UID) + from->number));
        if (from->locked)
            set_value (to, "shadowexpire", "1");
        if (w.teams[from->primary].listed)
            set_value (to, "gidnumber",
                       format ("%u", FIRST_GID + w.teams[from->primary].number));
        EACH (person, PEOPLE)
            if (from->members & BIT (person))
                set_value (to, "member", format ("id-%u", person));
    }
    return all;
}

/* Names and numbers are unique in the directory, so a taken one is swapped. */
static void give_number (entry_t *all, unsigned n, entry_t *entry, unsigned number)
{
    EACH (i, n)
        if (all[i].number == number)
            all[i].number = entry->number;
    entry->number = number;
}

static void change_directory (void)
{
    const unsigned person = 1 + below (PEOPLE), team = 1 + below (TEAMS);
    entry_t *entry = &w.people[person], *group = &w.teams[team];
    const unsigned kind = below (12), name = below (NAMES);

    if (kind < 2)
        entry->listed = !entry->listed;
    else if (kind < 5) {
        entry->locked = !entry->locked;
        EACH (i, chance (50) ? TEAMS : 0)
            w.teams[i].members &= ~BIT (person);
    } else if (kind == 5)
        give_number (w.people, PEOPLE, entry, below (NUMBERS));
    else if (kind == 6)
        give_number (w.teams, TEAMS, group, below (NUMBERS));
    else if (kind == 7) {
        EACH (i, PEOPLE)
            if (w.people[i].name == name)
                w.people[i].name = entry->name;
        entry->name = name;
    } else if (kind == 8)
        group->listed = !group->listed;
    else if (kind == 9)
        entry->primary = below (TEAMS + 1);
    else {
        EACH (i, chance (50) ? TEAMS : 0)
            w.teams[i].members &= ~BIT (person);
        group->members ^= BIT (person);
    }
    NOTE (
        "directory: person %u is name%u, UID +%u, primary %u%s%s; team%u has GID +%u, "
        "members %#x%s",
        person, entry->name, entry->number, entry->primary,
        entry->locked ? ", locked" : "", entry->listed ? "" : ", absent", team,
        group->number, group->members, group->listed ? "" : ", absent");
}

/* --adopt-all states that equal names are the same people. */
static bool may_adopt (void)
{
    EACH (person, PEOPLE)
        EACH (other, PEOPLE) {
            const Dfs__User *user = model_account (other);

            if (user && !user->external && w.people[person].listed &&
                (other == person) !=
                    !strcmp (user->name, format ("name%u", w.people[person].name)))
                return false;
        }
    return true;
}

static unsigned count_locals (void)
{
    unsigned n = 0;

    EACH_ACCOUNT (user)
        n += !user->removed && !user->group && !user->external;
    return n;
}

/* Returns true if the directory would create a second account for a person. It does not
 * know the local accounts, so an administrator has to adopt or remove them. */
static bool would_duplicate (void)
{
    EACH (person, PEOPLE) {
        const Dfs__User *user = model_account (person);

        if (user && !user->external && w.people[person].listed &&
            strcmp (user->name, format ("name%u", w.people[person].name)) != 0)
            return true;
    }
    return false;
}

static void synchronize (const sight_t *before)
{
    json_t *source = json_pack ("{s:s}", "name_attribute", "uid");
    directory_run_t run = {.adopt_all = chance (60) && may_adopt (),
                           .force = chance (20)};
    const unsigned locals = count_locals ();
    dfs_error_t err = {0};

    w.groups_fail = chance (5);
    NOTE ("synchronize%s%s", run.adopt_all ? " --adopt-all" : "",
          run.force ? " --force" : "");
    const int rc = directory_sync (office_handle, source, &run, &err);
    NOTE ("    result: %s", rc < 0 ? err.text : "success");
    if (count_locals () != locals)
        w.memory.names = ++w.counter;
    ++*(rc == 0 ? &tally.complete : run.applied ? &tally.skipping : &tally.refused);
    model_check_run (before, run.applied, rc);
    if (w.annex.ns && rc == 0) {
        const uint64_t state = cluster_fingerprint (&w.fx);

        directory_sync (office_handle, source, &(directory_run_t){0}, &err);
        REQUIRE (cluster_fingerprint (&w.fx) == state, "a second run changes accounts");
    }
    json_decref (source);
}

/* --- the administrator --- */

static ProtobufCBinaryData secret_of (unsigned person, size_t len)
{
    uint8_t *data = memset (arena_need (w.fx.arena, len), 0, len);

    data[0] = (uint8_t)person;
    memcpy (data + 1, &(unsigned){++w.counter}, sizeof (unsigned));
    return (ProtobufCBinaryData){len, data};
}

static void equip (unsigned person, char *name)
{
    Dfs__Password *password =
        MESSAGE (Password, password, .salt = secret_of (person, ACCOUNT_SALT_LEN),
                 .passes = ACCOUNT_PASSES, .memory_kib = ACCOUNT_MEMORY_KIB,
                 WITH (verifier, secret_of (person, DIGEST_LEN)));

    assert_ok (cluster_apply (MESSAGE (
        OpUserEdit, op_user_edit, .name = name, .step = DFS__USER_STEP__USER_INVITE,
        .label = name, WITH (key, secret_of (person, 32)))));
    assert_ok (
        cluster_apply (MESSAGE (OpShare, op_share, .path = BYTES ("/"), .who = name,
                                WITH (right, DFS__RIGHT__RIGHT_READ))));
    cluster_apply (MESSAGE (
        OpCredentials, op_credentials,
        .principal =
            MESSAGE (User, user, .name = name,
                     .web = MESSAGE (WebAccount, web_account, .password = password))));
}

static void add_user (unsigned person)
{
    const bool external = w.memory.managed & BIT (person);
    Dfs__OpUserEdit *edit = MESSAGE (
        OpUserEdit, op_user_edit, .step = DFS__USER_STEP__USER_ADD,
        .name = format ("name%u", w.people[person].listed ? w.people[person].name
                                                          : below (NAMES)));

    if (external) {
        edit->step = DFS__USER_STEP__USER_EXTERNAL;
        edit->external = format ("id-%u", person);
        message_tell (edit, reuse, w.level > 5);
        EACH_ACCOUNT (user) /* the command refuses a name that is taken */
            if (!user->removed && strcmp (user->name, edit->name) == 0)
                return;
        /* The synchronization of an earlier release sends the same, without reuse. */
        Dfs__OpUserEdit plain = *edit;
        plain.has_reuse = plain.reuse = false;
        if (edit->reuse && w.memory.removed & BIT (person))
            assert_code (cluster_apply (&plain), DFS_EEXIST);
    }
    if (cluster_apply (edit) < 0)
        return;
    NOTE ("add %s person %u as %s", external ? "the external" : "the local", person,
          edit->name);
    EACH_ACCOUNT (user)
        if (!user->removed && strcmp (user->name, edit->name) == 0)
            w.person[user->id] = person;
    if (!external && w.memory.removed & BIT (person))
        w.memory.names = ++w.counter;
    w.memory.removed &= ~BIT (person);
    w.memory.disabled &= ~BIT (person);
    w.memory.locked &= ~BIT (person);
    equip (person, edit->name);
}

static void set_number (const Dfs__User *user, unsigned who, unsigned wanted)
{
    const bool group = user->group, clears = chance (20),
               reuse = w.level > 5 && chance (20);
    const unsigned number = chance (50) ? wanted : below (NUMBERS);
    char *name = format ("%s", user->name);
    Dfs__OpUserEdit *edit = MESSAGE (OpUserEdit, op_user_edit, .name = name,
                                     .step = DFS__USER_STEP__USER_MAP);

    message_tell (edit, uid, clears || group ? 0 : FIRST_UID + number);
    message_tell (edit, gid, clears || !group ? 0 : FIRST_GID + number);
    message_tell (edit, reuse, reuse);
    const int rc = cluster_apply (edit);
    NOTE ("id %s %s +%u%s: %s", clears ? "remove" : "set", name, number,
          reuse ? " --force" : "", dfs_error_name (rc));
    if (rc == 0 && reuse && !clears)
        w.memory.holder[group][number] = who;
}

static void edit_user (void)
{
    const unsigned person = 1 + below (PEOPLE), kind = below (10);
    const Dfs__User *user = model_account (person);
    memory_t *m = &w.memory;

    if (!user) {
        add_user (person);
        return;
    }
    Dfs__OpUserEdit *edit =
        MESSAGE (OpUserEdit, op_user_edit, .name = format ("%s", user->name));
    const bool local = !user->external;
    if (kind < 3) {
        set_number (user, person, w.people[person].number);
        return;
    }
    if (kind < 5 && !local) {
        NOTE ("give %s a key", edit->name);
        equip (person, edit->name);
        return;
    }
    edit->step = kind < 5   ? DFS__USER_STEP__USER_RENAME
                 : kind < 7 ? DFS__USER_STEP__USER_REMOVE
                 : kind < 9 ? DFS__USER_STEP__USER_DISABLE
                            : DFS__USER_STEP__USER_ENABLE;
    edit->new_name = kind < 5 ? format ("name%u", below (NAMES)) : NULL;
    if (cluster_apply (edit) < 0)
        return;
    NOTE ("%s %s %s",
          kind < 5   ? "rename"
          : kind < 7 ? "remove"
          : kind < 9 ? "disable"
                     : "enable",
          edit->name, kind < 5 ? edit->new_name : "");
    if (local && kind < 7)
        m->names = ++w.counter;
    if (kind == 9) {
        m->disabled &= ~BIT (person);
        m->locked &= ~BIT (person);
        m->removed &= ~BIT (person);
    } else if (kind >= 5)
        *(kind < 7 ? &m->removed : &m->disabled) |= BIT (person);
}

static void edit_team (void)
{
    const unsigned team = 1 + below (TEAMS);
    const Dfs__User *group = model_team (team),
                    *user = model_account (1 + below (PEOPLE));
    Dfs__OpGroupEdit *edit =
        MESSAGE (OpGroupEdit, op_group_edit, .name = format ("team%u", team),
                 WITH (remove, chance (30)));

    if (group && chance (40)) {
        set_number (group, team, w.teams[team].number);
        return;
    }
    if (user)
        message_add (w.fx.arena, edit, members, format ("%s", user->name));
    if (cluster_apply (edit) == 0)
        NOTE ("group %s team%u %s", edit->remove ? "remove" : "add", team,
              user ? edit->members[0] : "");
}

/* --- exports and imports --- */

static void export_to (backup_t *to, const sight_t *now)
{
    dfs_error_t err = {0};

    *to = (backup_t){.memory = w.memory, .enters = now->enters, .cluster = w.cluster};
    snprintf (to->path, sizeof to->path, "%s/%td", w.dir, to - w.backups);
    EACH (person, PEOPLE) {
        const Dfs__User *user = model_account (person);

        to->names |= user ? model_name (user) : 0;
        if (user && !user->external) {
            snprintf (to->local[person], sizeof to->local[person], "%s", user->name);
            to->account[person] = user->id;
        }
    }
    memcpy (to->members, now->members, sizeof to->members);
    NOTE ("export %td", to - w.backups);
    if (settings_export (office_handle,
                         &(settings_options_t){.file = to->path, .secrets = true},
                         &err) < 0)
        snprintf (w.failure, sizeof w.failure, "the export has failed: %.200s",
                  err.text);
}

static void import_from (const backup_t *from, bool first)
{
    dfs_error_t err = {0};

    /* An export does not name the local users who were removed or renamed before it. A
     * new cluster therefore cannot judge the files from the other side of such a
     * change. */
    if (!*from->path ||
        (!first && from->cluster != w.cluster && from->memory.names != w.first_names))
        return;
    /* Nor can it know whether two local users of different clusters are one person. */
    EACH (person, first || from->cluster == w.cluster ? 0 : PEOPLE)
        EACH (other, PEOPLE) {
            const Dfs__User *user = model_account (person);

            if (user && *from->local[other] &&
                (other == person) != !strcmp (user->name, from->local[other]))
                return;
        }
    NOTE ("import %td%s", from - w.backups, first ? " into a new cluster" : "");
    if (first) {
        cluster_create ();
        w.memory = from->memory;
        w.first_names = w.memory.names;
    }
    const sight_t before = model_observe (NULL);
    w.ungrouped = 0;
    const int rc = settings_import (office_handle,
                                    &(settings_options_t){.file = from->path}, &err);
    NOTE ("    result: %s", rc < 0 ? err.text : rc ? "incomplete" : "success");
    tally.restores += first;
    tally.imports += !first && rc >= 0;
    model_check_import (&before, from, first, rc);
    if (w.annex.ns && rc >= 0) {
        const uint64_t state = cluster_fingerprint (&w.fx);

        settings_import (office_handle, &(settings_options_t){.file = from->path},
                         &err);
        REQUIRE (cluster_fingerprint (&w.fx) == state,
                 "a second import changes accounts");
    }
}

/* Single steps rarely put the rename of a team's member between these two. */
static void export_rename_and_import (void)
{
    const sight_t now = model_observe (NULL);

    EACH (person, PEOPLE) {
        const Dfs__User *user = model_account (person);

        if (!user || user->external || !(now.grouped & BIT (person)))
            continue;
        char *name = format ("%s", user->name);
        export_to (&w.backups[0], &now);
        NOTE ("rename %s married", name);
        assert_ok (cluster_apply (MESSAGE (OpUserEdit, op_user_edit, .name = name,
                                           .step = DFS__USER_STEP__USER_RENAME,
                                           .new_name = format ("married"))));
        w.memory.names = ++w.counter;
        import_from (&w.backups[0], false);
        return;
    }
}

/* --- the search --- */

static void step (void)
{
    const unsigned kind = below (100);
    const sight_t before = model_observe (NULL);

    w.ungrouped = 0;
    if (kind < 25)
        change_directory ();
    else if (kind < 45)
        edit_user ();
    else if (kind < 53)
        edit_team ();
    else if (kind < 75 && !would_duplicate ())
        synchronize (&before);
    else if (kind < 85)
        export_to (&w.backups[below (EXPORTS)], &before);
    else
        import_from (&w.backups[below (EXPORTS)], kind >= 96);
    const sight_t after = model_observe (NULL);
    model_check_state (&after);
}

static int finish (void **state)
{
    (void)state;
    if (!w.trace)
        return 0;
    fclose (w.trace);
    free (w.text);
    cluster_close ();
    if (w.annex.ns) {
        namespace_abandon (&w.annex.ns);
        ns_unmake (&w.annex);
    }
    json_decref (w.files);
    remove_tree (w.dir);
    w.trace = NULL;
    return 0;
}

static const char *run (uint64_t seed, uint32_t level, bool annex, enum plant plant)
{
    finish (NULL);
    w = (world_t){.dir = "/tmp/dfs-people-XXXXXX", .level = level, .plant = plant};
    rng_seed (&w.rng, seed);
    assert_non_null (mkdtemp (w.dir));
    assert_non_null (w.trace = open_memstream (&w.text, &w.length));
    cluster_create ();
    /* In some offices, one person is the only member of most teams. */
    const bool lonely = chance (30);
    EACH (i, PEOPLE)
        w.people[i] = (entry_t){.listed = chance (70),
                                .name = i,
                                .number = i,
                                .primary = lonely ? NOBODY : below (TEAMS + 1)};
    EACH (i, TEAMS)
        w.teams[i] = (entry_t){.listed = chance (90),
                               .number = i,
                               .members = lonely ? BIT (1) : below (256) << 1};
    for (unsigned n = below (12); n > 0 && !*w.failure; n--) {
        (chance (75) ? edit_user : edit_team) ();
        const sight_t now = model_observe (NULL);
        model_check_state (&now);
    }
    if (annex) {
        annex_create ();
        minio_create ();
    }
    for (int i = 0; i < (annex ? ANNEX_STEPS : STEPS) && !*w.failure; i++)
        if (!annex || chance (40))
            step ();
        else
            (chance (80) ? annex_step : minio_step) ();
    if (!annex && level > 5 && !*w.failure)
        export_rename_and_import ();
    return w.failure;
}

/* Prints one line for a failing seed, and the trace of the first one. */
static void report (uint64_t seed, const char *failure, unsigned *failures)
{
    if (!*failure)
        return;
    fflush (w.trace);
    printf ("%s# seed %" PRIu64 ": %s\n", (*failures)++ ? "" : w.text, seed, failure);
}

static void the_rules_hold (void **state)
{
    const uint32_t level = (uint32_t)seeds_setting ("SIM_LEVEL", LEVEL_MAX);
    unsigned failures = 0;

    (void)state;
    FOR_SEEDS_LONG (SEEDS, LONG_SEEDS)
    {
        report (seed, run (seed, level, false, PLANT_NONE), &failures);
    }
    printf ("# runs: %" PRIu64 " complete, %" PRIu64 " with skipped changes, %" PRIu64
            " refused; %" PRIu64 " imports, %" PRIu64 " new clusters\n",
            tally.complete, tally.skipping, tally.refused, tally.imports,
            tally.restores);
    if (seeds_are_default ())
        assert_true (tally.complete && tally.skipping && tally.refused &&
                     tally.imports && tally.restores);
    assert_int_equal (failures, 0);
}

static void the_rules_hold_for_all_importers (void **state)
{
    const annex_tally_t *seen = &annex_tally;
    unsigned failures = 0;

    (void)state;
    FOR_SEEDS_LONG (ANNEX_SEEDS, LONG_ANNEX_SEEDS)
    {
        report (seed, run (seed, LEVEL_MAX, true, PLANT_NONE), &failures);
    }
    printf (
        "# remote users: %" PRIu64 " renamed, %" PRIu64 " replaced; takeovers: %" PRIu64
        " keys, %" PRIu64 " permissions; MinIO: %" PRIu64 " new secrets\n",
        seen->renames, seen->replacements, seen->keys, seen->shares, seen->renewals);
    if (seeds_are_default ())
        assert_true (seen->renames && seen->replacements && seen->keys &&
                     seen->shares && seen->renewals);
    assert_int_equal (failures, 0);
}

typedef struct hunt {
    const char *symptom; /* a part of the failure */
    uint64_t seed;       /* reveals it */
    enum plant plant;
} hunt_t;

/* The brokers keep the rules of level 5 for old logs, so the search must object there.
 */
static void level_5_has_the_fault (void **state)
{
    const hunt_t *hunt = *state;

    assert_revealed (hunt->symptom, hunt->seed, HUNTED_SEEDS,
                     strstr (run (seed, 5, false, PLANT_NONE), hunt->symptom) != NULL);
}

#define AT_LEVEL_5(symptom, seed)                                                      \
    {                                                                                  \
        "finds at level 5: " symptom, level_5_has_the_fault, NULL, finish, &(hunt_t)   \
        {                                                                              \
            symptom, seed, PLANT_NONE                                                  \
        }                                                                              \
    }

static void the_planted_fault_is_found (void **state)
{
    const hunt_t *hunt = *state;

    assert_revealed (hunt->symptom, hunt->seed, HUNTED_SEEDS,
                     strstr (run (seed, LEVEL_MAX, true, hunt->plant), hunt->symptom) !=
                         NULL);
}

#define PLANTED(plant, symptom, seed)                                                  \
    {                                                                                  \
        "finds a planted fault: " symptom, the_planted_fault_is_found, NULL, finish,   \
            &(hunt_t)                                                                  \
        {                                                                              \
            symptom, seed, plant                                                       \
        }                                                                              \
    }

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown (the_rules_hold, finish),
        AT_LEVEL_5 ("admits the unmapped UID", 1),
        AT_LEVEL_5 ("admits the blocked UID", 122),
        AT_LEVEL_5 ("has the number", 82),
        cmocka_unit_test_teardown (the_rules_hold_for_all_importers, finish),
        PLANTED (PLANT_KEEPS_MACHINES, "has other machines", 3),
        PLANTED (PLANT_HIDES_LOCKS, "that was not valid", 8),
        PLANTED (PLANT_KEEPS_SECRET, "has an old secret", 11),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("people_sim", tests, NULL, NULL);
}
