/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the table of format levels against the protobuf schema. Every field or value
 * that was added after release 1 must state its level, and no released field may
 * disappear. */
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>

#include <cmocka.h>

#include "msgs/control.pb-c.h"
#include "msgs/level.h"
#include "msgs/record.pb-c.h"

/* --- walking the schema --- */

/* Everything that is sent, logged or stored is reachable from these types. */
static const ProtobufCMessageDescriptor *const roots[] = {
    &dfs__envelope__descriptor,   &dfs__entry__descriptor,
    &dfs__rec_state__descriptor,  &dfs__rec_seed__descriptor,
    &dfs__rec_inode__descriptor,  &dfs__rec_dentry__descriptor,
    &dfs__rec_page__descriptor,   &dfs__rec_count__descriptor,
    &dfs__rec_chunk__descriptor,  &dfs__rec_free__descriptor,
    &dfs__rec_drop__descriptor,   &dfs__rec_reclaim__descriptor,
    &dfs__rec_inline__descriptor, &dfs__rec_upload__descriptor,
    &dfs__rec_staged__descriptor, &dfs__rec_session__descriptor,
    &dfs__rec_job__descriptor,    &dfs__rec_past__descriptor,
    &dfs__rec_locks__descriptor,  &dfs__rec_acl__descriptor,
    &dfs__rec_audit__descriptor,  &dfs__rec_snapshot__descriptor,
    &dfs__invitation__descriptor, &dfs__rec_file_link__descriptor,
    &dfs__rec_bucket__descriptor, &dfs__vault_token__descriptor,
};

#define TYPES_MAX 512
static const void *types[TYPES_MAX]; /* visited messages and enums */
static size_t n_types;

static bool is_new (const void *type)
{
    for (size_t i = 0; i < n_types; i++)
        if (types[i] == type)
            return false;
    assert_true (n_types < TYPES_MAX);
    types[n_types++] = type;
    return true;
}

typedef void each_f (const char *type, const char *name, int number, const void *of);

static void each_value (const ProtobufCEnumDescriptor *type, each_f *each)
{
    if (!is_new (type))
        return;
    for (unsigned i = 0; i < type->n_values; i++)
        each (type->short_name, type->values[i].name, type->values[i].value, type);
}

static void each_field (const ProtobufCMessageDescriptor *type, each_f *each)
{
    if (!is_new (type))
        return;
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        each (type->short_name, field->name, (int)field->id, type);
        if (field->type == PROTOBUF_C_TYPE_MESSAGE)
            each_field (field->descriptor, each);
        else if (field->type == PROTOBUF_C_TYPE_ENUM)
            each_value (field->descriptor, each);
    }
}

static void each_of_all (each_f *each)
{
    n_types = 0;
    for (size_t i = 0; i < sizeof roots / sizeof roots[0]; i++)
        each_field (roots[i], each);
}

/* --- comparing with the fields of each release --- */

#define RELEASED 5 /* the last level that is frozen */

static char *released; /* lines of "TYPE.NAME NUMBER" */
static size_t n_without;

static void load (int level)
{
    const char *dir = getenv ("srcdir");
    char path[4096];
    snprintf (path, sizeof path, "%s/t/data/level-%d.fields", dir ? dir : ".", level);
    FILE *f = fopen (path, "r");
    assert_non_null (f);
    released = calloc (1, 256 * 1024);
    assert_true (fread (released + 1, 1, 256 * 1024 - 2, f) > 0);
    released[0] = '\n';
    fclose (f);
}

static bool had (const char *line)
{
    return strstr (released, line) != NULL;
}

static bool has_row (const void *type, const char *name)
{
    for (size_t i = 0; i < level_n_fields; i++)
        if (level_fields[i].message == type &&
            (strcmp (level_fields[i].field, name) == 0 ||
             strcmp (level_fields[i].field, "*") == 0))
            return true;
    for (size_t i = 0; i < level_n_values; i++)
        if (level_values[i].type == type && strcmp (level_values[i].value, name) == 0)
            return true;
    return false;
}

/* Counts a new field that has no row. A new type needs no rows, because it is reachable
 * only through a field that has one. */
static void look (const char *type, const char *name, int number, const void *of)
{
    char line[256], known[128];
    snprintf (line, sizeof line, "\n%s.%s %d\n", type, name, number);
    snprintf (known, sizeof known, "\n%s.", type);
    if (!had (known) || had (line) || has_row (of, name))
        return;
    print_message (
        "# %s.%s is new: msgs/level_rows.c must say from which level on it may "
        "be used\n",
        type, name);
    n_without++;
}

static void what_is_new_has_a_level (void **state)
{
    (void)state;
    for (int level = 1; level <= RELEASED; level++) {
        load (level);
        each_of_all (look);
        assert_int_equal (n_without, 0);
        free (released);
    }
}

static size_t n_kept;

static void keep (const char *type, const char *name, int number, const void *of)
{
    char line[256];
    (void)of;
    snprintf (line, sizeof line, "\n%s.%s %d\n", type, name, number);
    n_kept += had (line);
}

/* No released field has been removed or renumbered. */
static void what_was_there_stays (void **state)
{
    size_t lines = 0;
    (void)state;
    for (int level = 1; level <= RELEASED; level++) {
        load (level);
        each_of_all (keep);
        for (const char *p = released + 1; *p; p++)
            lines += *p == '\n';
        assert_int_equal (n_kept, lines);
        free (released);
    }
}

static void rows_name_what_there_is (void **state)
{
    (void)state;
    for (size_t i = 0; i < level_n_fields; i++) {
        const level_field_t *row = &level_fields[i];
        assert_in_range (row->level & ~(uint32_t)LEVEL_PROGRAM, LEVEL_FIRST, LEVEL_MAX);
        if (strcmp (row->field, "*") == 0)
            continue;
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name (row->message, row->field);
        assert_non_null (field);
        assert_int_not_equal (field->label, PROTOBUF_C_LABEL_REQUIRED);
    }
    for (size_t i = 0; i < level_n_values; i++) {
        const level_value_t *row = &level_values[i];
        assert_non_null (
            protobuf_c_enum_descriptor_get_value_by_name (row->type, row->value));
    }
}

/* Some requests are valid at any format level, but need a broker of a newer release. */
static void some_wait_for_programs (void **state)
{
    Dfs__Stat body = DFS__STAT__INIT;
    dfs_error_t err;
    (void)state;
    assert_int_equal (level_check_program (1, &body.base, &err), 0);
    body.has_at = true;
    assert_int_equal (level_check (1, &body.base, &err), 0);
    assert_int_equal (level_check_program (1, &body.base, &err), DFS_EVERSION);
    assert_non_null (strstr (err.text, "Stat.at) needs format level 2"));
    assert_int_equal (level_check_program (2, &body.base, &err), 0);
}

static void print_line (const char *type, const char *name, int number, const void *of)
{
    (void)of;
    printf ("%s.%s %d\n", type, name, number);
}

/* With --list, prints all fields, which a release records in t/data. */
int main (int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (what_is_new_has_a_level),
        cmocka_unit_test (what_was_there_stays),
        cmocka_unit_test (rows_name_what_there_is),
        cmocka_unit_test (some_wait_for_programs),
    };
    if (argc > 1 && strcmp (argv[1], "--list") == 0) {
        each_of_all (print_line);
        return 0;
    }
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("levels", tests, NULL, NULL);
}
