/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the command tables of one program as JSON, for commands.py. PROGRAM_INFO names
 * the tool_info_t of the program. */
#include <jansson.h>

#include "client/tool/command/command.h"

extern const tool_info_t PROGRAM_INFO;

/* Omits the options that the help omits. */
static void add_options (json_t *array, const tool_option_t *options)
{
    for (const tool_option_t *o = options; o && o->name; o++) {
        const char letter[] = {o->letter, 0};
        if (o->help)
            json_array_append_new (array, json_pack ("{s:s, s:s, s:s, s:s}", "letter",
                                                     letter, "name", o->name, "value",
                                                     o->value ? o->value : "", "help",
                                                     o->help));
    }
}

static json_t *command_json (const tool_choice_t *choice)
{
    const tool_verb_t *entry = choice->sub ? choice->sub : choice->verb;
    const tool_topic_t *topic = tool_topic (choice);
    json_t *options = json_array ();
    char name[TOOL_NAME_MAX];

    add_options (options, entry->options);
    return json_pack ("{s:s, s:s, s:s, s:s, s:s, s:s, s:o, s:b, s:b, s:s, s:s?}",
                      "name", tool_name (choice, name), "args", entry->args, "help",
                      entry->help, "description", entry->description, "details",
                      entry->details ? entry->details : "", "examples", entry->examples,
                      "options", options, "json", choice->verb->json, "is_group",
                      tool_is_group (entry), "topic", topic->title, "manual",
                      topic->manual);
}

static json_t *alias_json (const tool_alias_t *alias)
{
    return json_pack ("{s:s, s:s, s:s?, s:s?, s:s?, s:b}", "old", alias->old, "new",
                      alias->new, "command", alias->command, "unit", alias->unit,
                      "operand", alias->operand, "synonym", alias->synonym);
}

int main (void)
{
    json_t *commands = json_array (), *aliases = json_array (), *common = json_array ();
    json_t *json = json_array ();
    tool_choice_t choice = {.info = &PROGRAM_INFO};
    const tool_option_t *tables[4];
    const tool_alias_t *alias;
    int failed = 0;

    /* The first table of a command with JSON output holds only --json. */
    tool_common_options (
        &(tool_choice_t){choice.info, &(tool_verb_t){.json = true}, NULL}, tables);
    add_options (json, tables[0]);
    for (size_t i = 1; tables[i]; i++)
        add_options (common, tables[i]);
    while (tool_next_choice (&choice))
        failed |= json_array_append_new (commands, command_json (&choice));
    for (size_t i = 0; (alias = tool_alias (choice.info, i)); i++)
        failed |= json_array_append_new (aliases, alias_json (alias));
    json_t *program = json_pack ("{s:s, s:O, s:o, s:o, s:o}", "name", choice.info->name,
                                 "json_option", json_array_get (json, 0), "options",
                                 common, "commands", commands, "aliases", aliases);
    failed |= json_dumpf (program, stdout, JSON_INDENT (1));
    json_decref (program);
    json_decref (json);
    if (failed)
        fputs ("a command lacks its description or its examples\n", stderr);
    return failed != 0;
}
