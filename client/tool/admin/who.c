/* SPDX-License-Identifier: MPL-2.0 */
/* Lays out the texts of libdfs, and draws no conclusions of its own. */
#include "client/tool/admin/who.h"

#include <stdlib.h>
#include <string.h>

#include "client/tool/output.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"

static const char *const action_names[] = {"read",   "add",    "change",
                                           "delete", "manage", NULL};

static json_t *actions_json (uint32_t actions)
{
    json_t *list = json_array ();

    for (unsigned i = 0; action_names[i]; i++)
        if (actions & 1U << i)
            json_array_append_new (list, json_string (action_names[i]));
    return list;
}

static int add_json (const dfs_holder_t *holder, void *list)
{
    json_t *reasons = json_array ();

    for (const dfs_reason_t *why = holder->reasons; why; why = why->next)
        json_array_append_new (
            reasons,
            json_pack ("{s:s, s:b, s:o, s:o?, s:s?, s:o}", "cause", why->cause,
                       "allows", why->allows, "actions", actions_json (why->actions),
                       "path", why->path ? out_text (why->path) : NULL, "who", why->who,
                       "text", out_text (why->text)));
    json_array_append_new (
        list,
        json_pack ("{s:o, s:s, s:s?, s:o, s:o, s:o*, s:o}", "name",
                   out_text (holder->name), "kind", holder->kind, "owner",
                   holder->owner, "label", out_text (holder->label), "actions",
                   actions_json (holder->actions), "deletes_contents",
                   holder->actions & DFS_CAN_DELETE_CONTENTS ? json_true () : NULL,
                   "reasons", reasons));
    return 0;
}

int who_to_json (dfs_t *dfs, const char *path, const char *who, json_t *out,
                 dfs_error_t *err)
{
    json_t *list = json_array ();
    dfs_who_info_t info;
    const int rc = dfs_who (dfs, path, who, &info, add_json, list, err);

    if (rc == 0)
        json_object_update_new (out, json_pack ("{s:O, s:b, s:b, s:[s*, s*]}", "access",
                                                list, "partial", info.partial,
                                                "modes_enforced", info.modes_apply,
                                                "notes", info.notes[0], info.notes[1]));
    json_decref (list);
    return rc;
}

/* Prints a row of the table *ARG for each reason that allows something. Without ARG,
 * prints a sentence for every reason. */
static int print_holder (const dfs_holder_t *holder, void *arg)
{
    table_t **table = arg;
    const char *words[] = {"read",   "add",    "change",
                           "delete", "manage", "delete contents"};
    static const unsigned order[] = {0, 1, 2, 5, 3, 4};

    for (const dfs_reason_t *why = holder->reasons; why; why = why->next)
        if (why->actions & DFS_CAN_DELETE_CONTENTS)
            words[3] = "delete the directory itself";
    if (table && !*table) {
        *table = table_new ("lll", stdout);
        table_row (*table, "WHO", "CAN", "BECAUSE", NULL);
    }
    for (const dfs_reason_t *why = holder->reasons; why; why = why->next) {
        char actions[96] = "", *end = actions, *text = tool_shown (why->text);

        for (size_t i = 0; i < sizeof order / sizeof *order; i++)
            if (why->actions & 1U << order[i])
                end = stpcpy (stpcpy (end, *actions ? ", " : ""), words[order[i]]);
        if (!table)
            printf ("%s %s %s: %s\n", holder->label, why->allows ? "can" : "cannot",
                    actions, text);
        else if (why->allows)
            table_row (*table, holder->label, actions, text, NULL);
        free (text);
    }
    return 0;
}

int who_print (dfs_t *dfs, const char *path, const char *who, dfs_error_t *err)
{
    json_t *out = tool_common.json ? json_object () : NULL;
    dfs_who_info_t info = {0};
    table_t *table = NULL;
    const int rc =
        out ? who_to_json (dfs, path, who, out, err)
            : dfs_who (dfs, path, who, &info, print_holder, who ? NULL : &table, err);

    table_destroy (&table);
    if (rc == 0 && out)
        out_json (json_incref (out));
    json_decref (out);
    for (size_t i = 0; rc == 0 && info.notes[i]; i++)
        puts (info.notes[i]);
    return rc;
}
