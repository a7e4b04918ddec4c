/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that dfs-client follows the conventions of the Unix file tools, and that its
 * error messages name the path that caused the failure. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "t/unit/client/cli/cli_client.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

/* Asserts that COMMAND exits with STATUS and prints only LINE on standard error. */
static void refused (const char *command, int status, const char *line)
{
    if (client (command) != status)
        fail_msg ("'%s': %s", command, err);
    assert_says (line);
}

static void what_is_in_the_way_is_named (void **state)
{
    (void)state;
    shell ("mkdir -p here/f cluster/a cluster/x/a/full && cd cluster && echo 1 >f && "
           "echo 2 >g && echo 3 >a/g");
    refused ("get /f here", 1, "dfs-client: get: here/f: is a directory");
    refused ("get /f none/f", 3, "dfs-client: get: none: no such directory");
    refused ("get /f out/f", 1, "dfs-client: get: out: not a directory");
    refused ("mv /a /f", 1, "dfs-client: mv: /f: not a directory");
    refused ("mv -n /f /g", 4, "dfs-client: mv: /g: already exists");
    refused ("mv /a /x", 4, "dfs-client: mv: /x/a: directory not empty");
    refused ("mv /f /none/g", 3, "dfs-client: mv: /none: no such directory");
    refused ("mv /f /g/deep/h", 1, "dfs-client: mv: /g: not a directory");
    refused ("mv /none /g", 3, "dfs-client: mv: /none: no such file or directory");
    refused ("mkdir /none/deep/d", 3, "dfs-client: mkdir: /none: no such directory");
    refused ("mkdir /f/d", 1, "dfs-client: mkdir: /f: not a directory");
    refused ("mkdir /f", 4, "dfs-client: mkdir: /f: already exists");
    shell ("echo 4 >here/file");
    refused ("put here/file /none/f", 3, "dfs-client: put: /none: no such directory");
    refused ("put here/file /f/f", 1, "dfs-client: put: /f: not a directory");
    refused ("put -p here/file /f/f", 1, "dfs-client: put: /f: not a directory");
    refused ("put -p here/file /f/f/f/", 1, "dfs-client: put: /f: not a directory");
    refused ("put -r here /f/f", 1, "dfs-client: put: /f: not a directory");
    refused ("cp -r /a /f/f", 1, "dfs-client: cp: /f: not a directory");
    refused ("get -r /a here/file/a", 1, "dfs-client: get: here/file: not a directory");
}

static void a_slash_behind_it_means_a_directory (void **state)
{
    static const char *const verbs[] = {
        "rm", "rm -r",  "rm -f",   "ls",  "ls -l", "stat",    "stat -L",
        "du", "verify", "explain", "cat", "get",   "analyze", "rmdir"};
    char command[64], line[96];
    (void)state;
    shell ("rm -rf cluster/* && echo 1 >cluster/file");
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
        snprintf (command, sizeof command, "%s /file/", verbs[i]);
        snprintf (line, sizeof line, "dfs-client: %.*s: /file: not a directory",
                  (int)strcspn (verbs[i], " "), verbs[i]);
        refused (command, 1, line);
    }
    refused ("cp /file/ /x", 1, "dfs-client: cp: /file: not a directory");
    refused ("mv /file/ /x", 1, "dfs-client: mv: /file: not a directory");
    shell ("test -e cluster/file && test ! -e cluster/x");
}

static void options_are_those_of_the_fingers (void **state)
{
    (void)state;
    shell ("rm -rf cluster/* && mkdir -p cluster/d/e && truncate -s 1536 cluster/d/f");
    assert_int_equal (client ("ls -lh /d"), 0);
    assert_non_null (strstr (out, "  1.50 KiB  "));
    assert_int_equal (client ("ls -l /d"), 0);
    assert_non_null (strstr (out, "  1536  "));
    assert_int_equal (client ("ls -a1FA /d"), 0);
    assert_string_equal (out, "e/\nf\n");
    assert_int_equal (client ("du -sh /d"), 0);
    assert_non_null (strstr (out, "1.50 KiB"));
    assert_int_equal (client ("df -h"), 0);
    assert_non_null (strstr (out, "w1"));
    assert_int_equal (client ("cp -R /d /r"), 0);
    assert_int_equal (client ("cp -a /d /a"), 0);
    assert_traced ("clone /d/f /a/f");
    assert_int_equal (client ("get -R /d"), 0);
    assert_int_equal (client ("put -R d /p"), 0);
    shell ("cmp d/f cluster/p/f && test -d cluster/p/e");
    assert_int_equal (client ("mv -f /p/f /p/g"), 0);
    assert_int_equal (client ("rm -Rf /p /none"), 0);
    assert_traced ("unlink /p recursive");
    /* Without operands, -h prints the help. */
    static const char *const helps[] = {"-h", "ls -h", "cp -h", "put -h"};
    for (size_t i = 0; i < sizeof helps / sizeof *helps; i++) {
        assert_int_equal (client (helps[i]), 0);
        assert_non_null (strstr (out, "Usage: dfs-client "));
    }
}

static void a_last_operand_that_looks_like_a_source_is_told_of (void **state)
{
    char command[600], line[900];
    (void)state;
    shell ("rm -rf cluster/* && echo 1 >one && echo 2 >two && ln -f one same");
    assert_int_equal (client ("put one two"), 0);
    assert_says (
        "dfs-client: put: one: warning: the last operand is the destination, so this "
        "file is uploaded to /two; the local file two is not uploaded");
    static const char *const clear[] = {"put one /two", "put one one", "put one same",
                                        "put one three", "put -q one two"};
    for (size_t i = 0; i < sizeof clear / sizeof *clear; i++) {
        assert_int_equal (client (clear[i]), 0);
        assert_string_equal (err, "");
    }
    shell ("mkdir -p 'cluster%s' && echo 3 >'cluster%s/three'", client_dir, client_dir);
    snprintf (command, sizeof command, "get /one %s/three", client_dir);
    snprintf (line, sizeof line,
              "dfs-client: get: /one: warning: the last operand is the destination, so "
              "this file is written to the local path %s/three; the file of that name "
              "in the cluster is not downloaded",
              client_dir);
    assert_int_equal (client (command), 0);
    assert_says (line);
    snprintf (command, sizeof command, "get /one %s/four", client_dir);
    assert_int_equal (client (command), 0);
    assert_string_equal (err, "");
}

static void ls_sorts_as_asked (void **state)
{
    (void)state;
    shell ("rm -rf cluster/* && mkdir cluster/d && cd cluster/d && printf 1 >b && "
           "printf 333 >c && "
           "printf 22 >a && touch -d 1960-01-01 a && touch -d 2001-01-01 c && "
           "touch -d 2020-01-01 b");
    static const char *const wants[][2] = {
        {"ls /d", "a\nb\nc\n"},     {"ls -t /d", "b\nc\na\n"},
        {"ls -tr /d", "a\nc\nb\n"}, {"ls -S /d", "c\na\nb\n"},
        {"ls -r /d", "c\nb\na\n"},  {"ls -t /d/a /d/b", "/d/b\n/d/a\n"}};
    for (size_t i = 0; i < sizeof wants / sizeof *wants; i++) {
        assert_int_equal (client (wants[i][0]), 0);
        assert_string_equal (out, wants[i][1]);
    }
    assert_int_equal (client ("ls -ltrh /d"), 0);
    assert_true (strstr (out, "  a\n") < strstr (out, "  b\n"));
}

static void find_prints_names_for_programs (void **state)
{
    char bytes[64];
    (void)state;
    shell ("rm -rf cluster/* && mkdir cluster/d && touch cluster/d/a "
           "\"$(printf 'cluster/d/b\\nc\\377')\"");
    assert_int_equal (client ("find /d -0"), 0);
    slurp ("out", bytes, sizeof bytes);
    assert_memory_equal (bytes, "/d/a\0/d/b\nc\377", 13);
    shell ("test $(stat -c %%s out) = 13");
    assert_int_equal (client ("find /d"), 0);
    assert_string_equal (out, "/d/a\n/d/b\\x0ac\\xff\n");
    assert_int_equal (client ("find -0l *"), 2);
    assert_int_equal (client ("find -0 --json *"), 2);
}

static void directories_follow_the_umask (void **state)
{
    (void)state;
    shell ("echo 1 >file");
    mode_t old = umask (027);
    assert_int_equal (client ("mkdir /masked"), 0);
    assert_traced ("mkdir /masked 750");
    assert_int_equal (client ("mkdir -p -m 755 /above/it"), 0);
    assert_traced ("mkdir /above 750 parents");
    assert_traced ("mkdir /above/it 755 parents");
    assert_int_equal (client ("put -p file /new/deep/file"), 0);
    assert_traced ("mkdir /new 750 parents");
    assert_traced ("mkdir /new/deep 750 parents");
    assert_int_equal (client ("put -p file /dir/"), 0);
    assert_traced ("mkdir /dir 750 parents");
    umask (old);
}

static void each_tree_that_cannot_be_read_is_named (void **state)
{
    (void)state;
    shell ("rm -rf cluster/* && mkdir cluster/to cluster/unlisted1 cluster/unlisted2");
    assert_int_not_equal (client ("cp -r /unlisted1 /unlisted2 /to"), 0);
    assert_string_equal (err, "dfs-client: cp: /unlisted1: nobody can list it\n"
                              "dfs-client: cp: /unlisted2: nobody can list it\n");
}

static void a_tree_copied_again_says_where_it_goes (void **state)
{
    (void)state;
    shell (
        "rm -rf cluster/* t && mkdir -p t/a t/b && echo 1 >t/a/f && mkdir cluster/new");
    assert_int_equal (client ("put -r t /t"), 0);
    assert_string_equal (err, "");
    assert_int_equal (client ("put -r t/. /t"), 0);
    assert_string_equal (err, "");
    shell ("rm -r cluster/t/b"); /* simulates an interrupted copy */
    assert_int_equal (client ("put -r t /t"), 0);
    assert_says (
        "dfs-client: put: t: copying into a subdirectory of /t, because that directory "
        "exists; to resume an earlier copy instead, use: put -r t/. /t");
    shell ("test -e cluster/t/t/a/f && rm -r cluster/t/*"); /* interrupted at once */
    assert_int_equal (client ("put -r t/ /t"), 0);
    assert_non_null (
        strstr (err, "to resume an earlier copy instead, use: put -r t/. /t\n"));
    shell ("rm -r cluster/t/* && mv t ./-t && mkdir cluster/-t");
    assert_int_equal (client ("put -r -- -t /-t"), 0);
    assert_non_null (
        strstr (err, "to resume an earlier copy instead, use: put -r -- -t/. /-t\n"));
    shell ("rm -r cluster/-t && mv ./-t t");
    assert_int_equal (client ("put -rq t /t"), 0);
    assert_string_equal (err, "");
    /* Copying into an intended parent directory causes no warning. */
    assert_int_equal (client ("put -r t /new"), 0);
    assert_string_equal (err, "");
    assert_int_equal (client ("put -r t /"), 0);
    assert_string_equal (err, "");
    shell ("rm -rf cluster/t/t got");
    assert_int_equal (client ("get -r /t got"), 0);
    assert_int_equal (client ("get -r /t got"), 0);
    assert_says (
        "dfs-client: get: /t: copying into a subdirectory of got, because that "
        "directory exists; to resume an earlier copy instead, use: get -r /t/. got");
    assert_int_equal (client ("cp -r /t /copy"), 0);
    shell ("mkdir -p cluster/copy/a"); /* files are only traced */
    assert_int_equal (client ("cp -r /t /copy"), 0);
    assert_says (
        "dfs-client: cp: /t: copying into a subdirectory of /copy, because that "
        "directory exists; to resume an earlier copy instead, use: cp -r /t/. /copy");
}

/* Like a broker below format level 3, the fake sends no report. */
static void an_old_restore_of_a_directory_warns (void **state)
{
    (void)state;
    shell ("mkdir cluster/old && touch cluster/old/file");
    assert_int_equal (client ("restore /old"), 0);
    assert_non_null (strstr (err, "a restore drops quotas"));
    assert_int_equal (client ("restore /old/file"), 0);
    assert_string_equal (err, "");
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (what_is_in_the_way_is_named),
        cmocka_unit_test (a_slash_behind_it_means_a_directory),
        cmocka_unit_test (options_are_those_of_the_fingers),
        cmocka_unit_test (a_last_operand_that_looks_like_a_source_is_told_of),
        cmocka_unit_test (ls_sorts_as_asked),
        cmocka_unit_test (find_prints_names_for_programs),
        cmocka_unit_test (directories_follow_the_umask),
        cmocka_unit_test (each_tree_that_cannot_be_read_is_named),
        cmocka_unit_test (a_tree_copied_again_says_where_it_goes),
        cmocka_unit_test (an_old_restore_of_a_directory_warns),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("habits", tests, client_setup, client_teardown);
}
