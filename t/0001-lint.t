#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Rules of the source that a reader relies on"
. "${srcdir:-.}/t/lib/cluster.sh"

cd "$srcdir" || exit 1
sources () {
    find common msgs broker worker client -name '*.[ch]' ! -name '*.pb-c.*'
}
# Prints what breaks a rule; succeeds when there is nothing.
none () {
    cat >"$SHARNESS_TRASH_DIRECTORY/found"
    test ! -s "$SHARNESS_TRASH_DIRECTORY/found" || {
        cat "$SHARNESS_TRASH_DIRECTORY/found" >&2
        return 1
    }
}

test_expect_success 'each file says its licence' '
    { sources; find t etc scripts quickstart .ci -type f \( -name "*.c" -o -name "*.h" -o -name "*.sh" -o -name "*.t" \
        -o -name quickstart -o -name run -o -path "scripts/*" \) 2>/dev/null; } |
        xargs perl -e "for my \$f (@ARGV) { open my \$h, q(<), \$f or die;
            print qq(\$f\n) unless grep /SPDX-License-Identifier/, (<\$h>)[0 .. 2] }" 2>&1 | none
'

test_expect_success 'no test negates a recursive grep, which also fails on a vanished file' '
    grep -nE "(!|test_must_fail) grep -[a-zA-Z]*r" t/*.t t/*/*.sh | grep -v "^[^ ]*:#" | none
'

test_expect_success 'each shell test belongs to exactly one target of t/suites.mk' '
    ls t/*.t >"$SHARNESS_TRASH_DIRECTORY/tests" &&
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -s -f t/sweep/local.mk -f t/suites.mk top_srcdir=. list \
        --eval "list: ; @echo \$(QUICK_TESTS) \$(extended_tests) \$(LINT_TESTS) \$(PACKAGE_TESTS) \$(FAULT_TESTS)" |
        tr " " "\n" | grep "[.]t$" | sort | diff "$SHARNESS_TRASH_DIRECTORY/tests" -
'

# Prints the lines that read another seed variable, or that draw without a seed.
other_seeds () { # FILE…
    variables='(\$\{?|environ\W+(get\W+)?|getenv \("|env\.)(?!DFS_SEEDS?\b)\w*SEEDS?\b'
    shell='(?i:seed)\w*=\S*\$\$|\$\{?RANDOM|\bshuf (?!--random-source)|sort -R'
    libraries='Math\.random|\bsrand *(\( *\)|;)|Random\(\)|(?<![.\w])random\.(?!Random\(|randbytes\()\w+\('
    grep -InP "$variables|$shell|$libraries" "$@"
}

test_expect_success GIT 'searches take their seeds only from DFS_SEED and DFS_SEEDS' '
    other_seeds $(git ls-files t ":!t/bench" ":!t/hosts" ":!t/data" ":!t/local.mk" ":!t/0001-lint.t") | none
'

test_expect_success 'that check finds another variable, a process ID and a generator without a seed' '
    printf "%s\n" "\$MODEL_SEED" "seed=\${DFS_SEED:-\$\$}" "random.choice(all)" "\$DFS_SEEDS" >"$SHARNESS_TRASH_DIRECTORY/seeds" &&
    test "$(other_seeds "$SHARNESS_TRASH_DIRECTORY/seeds" | cut -d: -f1 | xargs)" = "1 2 3"
'

test_expect_success 'each prerequisite that has a probe also has a reason' '
    sed -n "s/^have_\([A-Z0-9_]*\) .*/\1/p" t/[1-9]*.t t/*/*.sh | while read -r name; do
        grep -q "^$name " t/lib/prerequisites || echo "t/lib/prerequisites lacks $name"
    done | none
'

test_expect_success 'layers: nothing includes upwards or sideways' '
    {
        grep -nE "#include \"(msgs|broker|worker|client)/" -r common
        grep -nE "#include \"(broker|worker|client)/" -r msgs
        grep -nE "#include \"(worker|client)/" -r broker
        grep -nE "#include \"(broker|client)/" -r worker
        grep -nE "#include \"(broker|worker)/" -r client
    } | none
'

test_expect_success 'the programs use only the public headers of libdfs, internal.h, handover.h and the copy engine' '
    grep -nE "#include \"client/lib/" -r client --exclude-dir=lib |
        grep -vE "client/lib/(dfs(_[a-z]+)?|internal|handover|tree/(tree|plan|move|name_case))\.h\"" | none
'

test_expect_success 'folders follow the order in t/lint/layers, and none has too many files' '
    python3 t/lint/layers.py
'

test_expect_success 'that check finds an upward include, an upward call and an unlisted folder' '
    (
        cd "$SHARNESS_TRASH_DIRECTORY" && mkdir -p t/lint top/low top/high top/other &&
        printf "top\n    low/\n    high/\n" >t/lint/layers && touch top/high/high.h top/other/other.c &&
        printf "void high (void)\n{\n    low ();\n}\n" >top/high/high.c &&
        printf "#include \"top/high/high.h\"\nvoid low (void)\n{\n    high ();\n}\n" >top/low/low.c &&
        test_expect_code 1 python3 "$srcdir/t/lint/layers.py" top >actual &&
        printf "%s\n" "top/other/other.c: is in no layer of top" "top/low/low.c: includes top/high/high.h" \
            "top/low/low.c: calls high in top/high/high.c" >expected &&
        test_cmp expected actual
    )
'

test_expect_success 'MESSAGE refuses each message that has a default value' '
    awk "/^message /{ name = \$2 } /\\[default *=/{ print name }" msgs/*.proto | while read -r name; do
        grep -q "Dfs__$name \\*: (void)0" msgs/message.h || echo "msgs/message.h lacks $name"
    done | none
'

test_expect_success 'every global symbol is used' '
    python3 t/lint/unused.py "$builddir"
'

test_expect_success 'that check finds an unused function, and accepts an inlined one' '
    (
        cd "$SHARNESS_TRASH_DIRECTORY" && mkdir -p common objects/common &&
        echo "int dead (void) { return 1; } int live (void) { return 0; } int main (void) { return live (); }" >common/a.c &&
        ${CC:-gcc} -g -O2 -c -o objects/common/target-a.o common/a.c &&
        test_expect_code 1 python3 "$srcdir/t/lint/unused.py" objects >actual &&
        echo "common/a.c: nothing uses dead" | test_cmp - actual
    )
'

# compile_with SED-SCRIPT: checks the table of properties against edited records.
compile_with () {
    edited=$SHARNESS_TRASH_DIRECTORY/edited && mkdir -p "$edited/msgs" && cp msgs/*.proto "$edited/msgs" &&
        (cd "$edited" && sed -i "$1" msgs/*.proto && protoc-c -Imsgs --c_out=msgs msgs/*.proto) &&
        ${CC:-gcc} -fsyntax-only -D_GNU_SOURCE -I"$edited" -I"$builddir" -I"$builddir/msgs" -I. -Icommon -Iclient/lib \
            client/lib/tree/properties.c 2>"$edited/errors"
}

test_expect_success 'a directory setting without a row in the table of properties fails the build' '
    compile_with "" && for record in RecAcl RecBucket BucketSettings; do
        ! compile_with "/^message $record {/a optional bool new_setting = 999;" &&
        grep "a field of $record has no row" "$edited/errors" || return 1
    done
'

test_expect_success 'only common/kv* calls LMDB, so that every access is verified' '
    sources | grep -v "^common/kv" | xargs grep -nowE "mdb_[a-z0-9_]+|kv_private" | grep -v mdb_strerror | none
'

# Prints the uses of the private headers of access/, and evaluations of modes or shares, in other folders.
# Only users/ may look up the members of a group, to list a user's shares and limits.
own_decisions () {
    grep -rnE --include="*.[ch]" -e "namespace/access/[a-z_]+[.]h\"" \
        -e "\b(posix_acl_allows|principal_includes|(decision|credential|permissions|modes)_[a-z_]+) [(]" broker |
        grep -vE -e "^broker/namespace/(access/|db/principal[.]|users/.*principal_includes)" \
            -e "access/(access|mirror|restore_gate|version_path|walk)[.]h\""
}

test_expect_success 'only broker/namespace/access decides about access' '
    own_decisions | none
'

test_expect_success 'that check finds a private header, and the evaluation of a mode or a share' '
    (
        cd "$SHARNESS_TRASH_DIRECTORY" && mkdir -p broker/namespace/ops &&
        printf "%s\n" "#include \"broker/namespace/access/access.h\"" "#include \"broker/namespace/access/decision.h\"" \
            "posix_acl_allows (acl);" "principal_includes (catalog, share->who, user);" >broker/namespace/ops/a.c &&
        test "$(own_decisions | cut -d: -f2 | xargs)" = "2 3 4"
    )
'

test_expect_success 'the core does no I/O' '
    grep -nE "#include <(zmq|czmq|pthread|fcntl|sys/socket|lmdb)" -r broker/core | none
'

# Prints names that stand in more than one file of "name file" lines.
names_twice () {
    sort -u | awk '{n[$1]++; at[$1] = at[$1] " " $2} END {for (name in n) if (n[name] > 1) print name at[name]}'
}

test_expect_success 'no public function of a broker or worker has the name of another' '
    find common msgs broker worker -name "*.h" ! -name "*.pb-c.*" -exec \
        awk "/^[a-z][A-Za-z0-9_ ]*[ *][a-z0-9_]+ \(/ && !/^(typedef|static) / {
            sub (/ \(.*/, \"\"); sub (/.*[ *]/, \"\"); print \$0, FILENAME}" {} + | names_twice | none
'

test_expect_success 'no type in a header of a broker has the name of another' '
    find common msgs broker -name "*.h" ! -name "*.pb-c.*" -exec \
        awk "/^} [a-z0-9_]+_t;/ {sub (/;.*/, \"\", \$2); print \$2, FILENAME}" {} + | names_twice | none
'

# Prints what includes upwards in a folder, and lines of modules that are too long. ORDER has its
# modules, lowest first: one includes what comes before it, or stands in its line.
upwards () { # FOLDER ORDER
    {
        echo "$2"
        grep -o "#include \"$1/[a-z_/]*\.h" -r "$1" --include=*.[ch]
    } | awk -F: -v top="${1##*/}.h" '
        function module (file) {
            sub (/.*\//, "", file)
            if (file == top) return file
            sub (/[_.].*/, "", file)
            return file
        }
        NF < 2 {
            if (split ($0, names, " ") > 3) print "more than three: " $0
            for (i in names) floor[names[i]] = NR
            next
        }
        {
            from = module ($1); to = module ($2)
            if (!floor[from] || !floor[to] || floor[to] > floor[from]) print $0
        }'
}

test_expect_success 'in the core calls go down, and at most three modules call each other' '
    upwards broker/core "planted
types
event actions shape
facts domains
core.h
conditions
state
internal proposals
members changes
hello liveness directory
absence space paths
eligible policies credit
inflow
sessions placement health
chunks drops walk
cold gather
verify recode offload
repair
backlog balance convert
damage stripe
reclaim
route
proofs
uploads grants place
commits
wait status
core" | none
'

test_expect_success 'so they do in the reactor' '
    upwards broker/links "timekeeper hash seed
session outbox
locality
links.h probe
context
hello reply
relay
dispatch
reads
event
registry
founding
pending results
rates shares
items
throttle
node
network
state
location
stall
key
connectivity
upgrade
backend
keyring
maintenance
lost
conditions
status
alarm
feed
login
verify
frontend
act
reactor
links" | none
'

test_expect_success 'a type of the core, the links and the state has its name for itself' '
    grep -rE "^(typedef [^(]* |\} )[a-z_0-9]+_t;" common msgs broker --include=*.[ch] --exclude=*.pb-c.h |
        awk -F: "
            { sub (/;.*/, \"\", \$2); sub (/.* /, \"\", \$2) }
            !((\$2, \$1) in seen) { seen[\$2, \$1]; n[\$2]++; where[\$2] = where[\$2] \" \" \$1 }
            END { for (t in n) if (n[t] > 1 && where[t] ~ /broker\/(core|links|state)/) print t where[t] }" | none
'

test_expect_success 'tests do not sleep and hope' '
    grep -nE "^[^#]*\bsleep [0-9]" t/*.t | none
'

# The wall clock may be set back by hours, and what waits by it waits as long.
test_expect_success 'what waits for a time goes by the monotonic clock' '
    sources | xargs grep -l "cond_timedwait" | while read -r f; do
        grep -q "condattr_setclock (&[a-z]*, CLOCK_MONOTONIC)" "${f%/*}"/*.c || echo "$f"
    done | none
'

test_expect_success 'no file has two jobs (500 lines of code)' '
    sources | grep "\.c$" | xargs wc -l | awk "\$2 != \"total\" && \$1 > 500" | none
'

test_expect_success 'format levels are compared by the names in msgs/features.h' '
    sources | grep -vx msgs/level.h | xargs grep -nE -e "LEVEL(_[A-Z_]+)? +(= )?[2-9]\b" \
        -e "level(_max|_next|[.]now|[.]next| [(][^()]*[)])? *(>=|<=|==|!=|<|>) *[2-9]" | none
'

test_expect_success 'an allocation that must succeed uses common/memory.h' '
    sources | grep -vxFf t/lint/old | xargs python3 t/lint/allocations.py 2>&1 | none &&
    printf "    self->all = malloc (1);\n    assert (n && self->all);\n}\n" | python3 t/lint/allocations.py /dev/stdin | grep :1:
'

test_expect_success 'a test has its number for itself' '
    ls t/*.t | sed "s/-.*//" | uniq -d | none
'

test_expect_success 'nothing is left undone in the words of the tree' '
    grep -nwE "TODO|FIXME|XXX|HACK" -r common msgs broker worker client | none
'

test_expect_success 'the page on sockets calls no option unused that is set' '
    grep -ohE "ZMQ_[A-Z_]+" msgs/transport/sock.c | sort -u | while read -r option; do
        ! grep -q "\`$option\` is not used" doc/design/network.md || echo "$option is used"
    done | none
'

# An older one has no EVP_MD_fetch: better a word of configure than one of the linker.
test_expect_success 'configure refuses an OpenSSL without what is called' '
    wants=$(sed -nE "s/^DFS_LIBRARY\(\[CRYPTO\], \[([^]]*)\].*/\1/p" configure.ac) && pc=$SHARNESS_TRASH_DIRECTORY &&
    old () { printf "Name: c\nDescription: c\nVersion: %s\n" "$1" >"$pc/libcrypto.pc" && PKG_CONFIG_LIBDIR=$pc pkg-config --exists "$wants"; } &&
    old 3.0.0 && test_must_fail old 1.1.1
'

# Prints those names that come in which the PAGES of doc/protocol do not have as PATTERN says (NAME in it
# stands for the name), and that there are fewer names than LEAST.
undescribed () { # LEAST PATTERN WHAT PAGES
    cat doc/protocol/$4 >"$SHARNESS_TRASH_DIRECTORY/protocol"
    awk -v least="$1" -v pattern="$2" -v what="$3" '
        FILENAME != "-" { text = text "\n" $0; next }
        { n++; here = pattern; sub (/NAME/, $1, here) }
        text !~ here { print what " in doc/protocol: " $1 }
        END { if (n < least) print "only " n + 0 " names were found" }
    ' "$SHARNESS_TRASH_DIRECTORY/protocol" -
}

test_expect_success 'doc/protocol names every message' '
    sed -nE "s/^message ([A-Za-z]+).*/\1/p" msgs/control.proto msgs/entry.proto |
        undescribed 100 "\`NAME[^A-Za-z]" "not" "*.md" | none
'

# The types of the fields of the oneof in a message of a file.
types () {
    awk -v message="$2" '
        $1 == "message" { here = $2 == message }
        $1 == "}" { one = 0 }
        here && one && $1 !~ /^\/\// { print $1 }
        $1 == "oneof" { one = 1 }' "$1"
}

test_expect_success 'the indexes in doc/protocol list each body of an envelope and each operation' '
    types msgs/control.proto Envelope | undescribed 60 "\n[|][^\n]*\`NAME\`" "no row" messages.md | none &&
    types msgs/entry.proto Op | undescribed 40 "\n[|] [^\n]*[|] [1-9] [|][^\n]*\`NAME\`" "no row" operations.md | none
'

test_expect_success 'no log line has a key twice' '
    sources | xargs python3 t/lint/log_keys.py 2>&1 | none
'

test_expect_success 'every place names the same version' '
    version=$(sed -n "s/^AC_INIT(\[dfs\], \[\(.*\)\], \[\], .*/\1/p" configure.ac) && test -n "$version" &&
    test "$(sed -n "s/^## //p" doc/NEWS.md | head -n 1)" = "$version" &&
    test "$(grep -c "image: dfs:$version$" etc/kubernetes/dfs.yaml)" = 3 &&
    expr "$(head -n 1 etc/debian/changelog)" : "dfs ($version-" >/dev/null &&
    test "$(sed -n "s/^version = //p" client/python/pyproject.toml)" = "\"$version\""
'

# From a tarball nobody can tell what is missing in it. (make cannot copy to a name with spaces.)
test_expect_success GIT 'a tarball would have every file of the tree' '
    dist=$SHARNESS_TEST_DIRECTORY/dist &&
    { env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -C "$builddir" distdir distdir="$dist" >"$dist.log" 2>&1 ||
        { tail "$dist.log"; false; }; } &&
    (cd "$dist" && find . -type f | sed "s,^\./,," | sort) >"$dist.files" &&
    git ls-files | grep -vx .gitignore | sort | comm -13 "$dist.files" - | none
'

test_expect_success GIT 'the tarball has no other files than those and the output of Autotools' '
    git ls-files | sort | comm -23 "$dist.files" - | grep -vxE "configure|Makefile.in|config.h.in|aclocal.m4|build-aux/.*" | none
'

test_expect_success GIT 't/lint/old gets shorter with each file that goes' '
    LC_ALL=C sort -c t/lint/old &&
    git ls-files | LC_ALL=C sort | LC_ALL=C comm -13 - t/lint/old | sed "s,$, is gone: take its line out of t/lint/old," | none
'

test_expect_success GIT 'each link in the documentation has a target, and the index lists each page' '
    git ls-files "*.md" | python3 t/manual/links.py
'

test_expect_success 'the introduction and the guides stay within their word limits' '
    python3 t/lint/words.py
'

test_expect_success 'that check finds a long page, and too many pages' '
    (
        cd "$SHARNESS_TRASH_DIRECTORY" && mkdir -p doc/intro doc/start doc/guide doc/admin &&
        for part in doc/*; do seq 1700 >$part/a.md; done && python3 "$srcdir/t/lint/words.py" &&
        echo more >>doc/guide/a.md && test_expect_code 1 python3 "$srcdir/t/lint/words.py" >actual &&
        grep "^doc/guide/a.md: has 1701 words" actual && ! grep together actual &&
        for i in $(seq 20); do seq 1500 >doc/admin/$i.md; done &&
        test_expect_code 1 python3 "$srcdir/t/lint/words.py" >actual && grep "have 36801 words together" actual
    )
'

test_expect_success mandoc 'man pages are clean' '
    for f in doc/man/*.[1-8]; do
        mandoc -T lint -W warning "$f" || echo "$f"
    done | none
'

# man(1) formats with groff, which closes several quotes on a line of macros only at its end.
test_expect_success man 'man shows pages without quotes that stay open' '
    for f in doc/man/*.[1-8]; do
        MANWIDTH=80 LC_ALL=C.UTF-8 man -l "$f" | grep "’’" | sed "s,^,$f: ,"
    done | none
'

test_expect_success 'the published benchmark results are those of this version' '
    python3 t/lint/performance.py
'

test_done
