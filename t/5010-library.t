#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="libdfs keeps what it promised to the programs of each release"
. "${srcdir:-.}/t/lib/cluster.sh"

lib=$builddir/client/.libs/libdfs.so.0
data=$srcdir/t/data/abi
releases=$(cd "$data" && printf "%s\n" release-*.abi.gz | tr -dc "0-9\n")
flags="-std=gnu11 $(sed -n 's/^MODE_CFLAGS = //p' "$builddir/Makefile")"

# The functions that a header declares.
declared () { # DIRECTORY-OF-HEADERS OTHER…
    headers=$(cd "$1" && printf "#include <%s>\n" dfs*.h)
    for dir; do set -- "$@" -I"$dir"; shift; done
    echo "$headers" | ${CC:-gcc} -E -P "$@" - |
        grep -oE '\bdfs_[a-z0-9_]+ *\(' | tr -d ' (' | sort -u
}

test_expect_success 'what the headers declare is there for programs, and nothing else' '
    declared "$srcdir/client/lib" "$srcdir/common" >declared && test $(wc -l <declared) -ge 50 &&
    nm -D --defined-only "$lib" | awk "\$2 != \"A\" { sub (/@.*/, \"\", \$3); print \$3 }" |
        sort >exported && test_cmp declared exported
'

test_expect_success 'each function has its manual page' '
    for f in $(cat declared); do
        grep -qx "\.Fo $f" "$srcdir"/doc/man/*.3 || { echo "$f"; return 1; }
    done
'

# pages_compile PAGE…: succeeds if the man pages agree with the headers.
pages_compile () {
    (cd "$srcdir/client/lib" && printf "#include <%s>\n" dfs*.h) >pages.c &&
        ${CC:-gcc} -E -P -I"$srcdir/client/lib" -I"$srcdir/common" pages.c >headers.i &&
        python3 "$srcdir/t/manual/api.py" headers.i "$@" >>pages.c &&
        ${CC:-gcc} -std=c11 -fsyntax-only -Werror -I"$srcdir/client/lib" -I"$srcdir/common" pages.c
}
test_expect_success 'the constants and fields in the man pages compile, and no field is missing' '
    pages_compile "$srcdir"/doc/man/*.3
'

test_expect_success 'that check finds a wrong constant, a wrong field and a missing field' '
    cat "$srcdir"/doc/man/*.3 |
        sed "s/DFS_LOCK_NONE/DFS_LOCK_NEVER/; s/^.It Fa flock/.It Fa whole_file/" >wrong.3 &&
    test_must_fail pages_compile wrong.3 2>err &&
    grep DFS_LOCK_NEVER err && grep "no member.*whole_file" err && grep "no page describes dfs_lock_t.flock" err
'

test_expect_success 'each error has its line in the manual, with the errno that it stands for' '
    printf "%s\n" "#define _GNU_SOURCE" "#include <dfs.h>" "#include <stdio.h>" "#include <string.h>" \
        "#define SAY(name, number, text, status) printf (\"%s %s\\n\", #name, strerrorname_np (dfs_error_errno (number)));" \
        "int main (void) { DFS_ERROR_TABLE (SAY) }" >say.c &&
    ${CC:-gcc} $flags -I"$srcdir/client/lib" -I"$srcdir/common" say.c -o say -L"$builddir/client/.libs" -ldfs &&
    LD_LIBRARY_PATH=$builddir/client/.libs ./say | grep -v "^DFS_OK " | sort >is && test $(wc -l <is) -ge 43 &&
    sed -n "s/^[.]It Dv \([A-Z_]*\) Pq Er \([A-Z]*\)\$/\1 \2/p" "$srcdir/doc/man/dfs_error.3" | sort >told &&
    test_cmp is told
'

# introduced N: prints the functions that release N added. Their symbol version is DFS_(N - 1).
introduced () {
    declared "$data/release-$1" >"functions-$1" && : >functions-0 &&
        comm -13 "functions-$(($1 - 1))" "functions-$1"
}
test_expect_success 'functions have the version of the release that showed them first' '
    nm -D --with-symbol-versions --defined-only "$lib" >versions &&
    for n in $releases; do
        introduced $n >introduced-$n && sed -n "s/.* \(dfs_.*\)@@DFS_$((n - 1))\$/\1/p" versions | sort >versioned &&
        test_cmp introduced-$n versioned || return 1
    done &&
    test $(wc -l <introduced-1) -eq 43 && test $(wc -l <introduced-2) -eq 95 && test $(wc -l <introduced-3) -eq 38 &&
    test $(wc -l <introduced-4) -eq 61 && test $(wc -l <introduced-5) -eq 54
'

test_expect_success 'the header has the version of the library' '
    number=$(printf "#include <dfs.h>\nDFS_VERSION_NUMBER\n" |
        ${CC:-gcc} -E -P -I"$srcdir/client/lib" -I"$srcdir/common" - | tail -n 1) &&
    set -- $(sed -n "s/^PACKAGE_VERSION = //p" "$builddir/Makefile" | tr . " ") &&
    test $(($number)) -eq $(($1 << 16 | $2 << 8 | $3))
'

# layout N INCLUDE-OPTION…: prints the size of each struct of release N, and the offset and size of
# its members except `reserved`, as the given headers declare them.
layout () {
    headers=$data/release-$1 recorded=$data/release-$1.abi.gz
    shift
    cat "$headers"/*.h | sed -n 's/^} \(dfs_[a-z_]*\)_t;$/\1/p' >structs && {
        (cd "$headers" && printf "#include <%s>\n" dfs.h dfs_*.h stddef.h stdio.h) && echo "int main (void) {" &&
            gunzip <"$recorded" | awk -F "'" '
                FILENAME == "structs" { public[$0]; next }
                /<class-decl / && !/\/>$/ && $2 in public { type = $2 "_t"; printf "SIZE (%s);\n", type }
                /<\/class-decl>/ { type = "" }
                /<var-decl / && type && $2 != "reserved" { printf "MEMBER (%s, %s);\n", type, $2 }' structs - &&
            echo "}"
    } >layout.c &&
        ${CC:-gcc} $flags "$@" layout.c -o layout '-DSIZE(t)=printf (#t " %zu\n", sizeof (t))' \
            '-DMEMBER(t,m)=printf (#t "." #m " %zu %zu\n", offsetof (t, m), sizeof ((t *)0)->m)' && ./layout
}
test_expect_success 'the structs of each release keep their size, and their members stay in place' '
    for n in $releases; do
        layout $n -I"$data/release-$n" >expected && layout $n -I"$srcdir/client/lib" -I"$srcdir/common" >actual &&
        test_cmp expected actual && test $(grep -v "[.]" actual | sort -u | wc -l) -eq $(wc -l <structs) || return 1
    done &&
    cp -R "$data/release-2" changed && chmod -R u+w changed && sed -i "s/reserved\[6\]/reserved[7]/" changed/dfs.h &&
    layout 2 -I"$data/release-2" >expected && layout 2 -Ichanged >actual && ! cmp -s expected actual
'

# Types are told by -g, not by -g1.
types_told () {
    readelf --debug-dump=info "$lib" 2>/dev/null | grep -m 1 DW_AT_producer | grep -q -e " -g " -e " -g\$"
}
# compare_abi N FILE: compares the library with FILE, the ABI of release N. New members may take the
# place of `reserved`. abidiff can only skip such a struct entirely, so the previous case checks it.
compare_abi () {
    cat "$data/release-$1"/*.h | awk '
        / reserved\[/ { reserved = 1 }
        /^}/ && reserved { sub (/_t;/, "", $2); print "[suppress_type]\ntype_kind = struct\nname = " $2; reserved = 0 }
    ' >reserved.suppr && abidiff --exported-interfaces-only --no-added-syms --suppressions reserved.suppr "$2" "$lib"
}
have_ABIDIFF () { abidiff --help 2>&1 | grep -e --exported-interfaces-only; }
have_DEBUG_TYPES () { types_told; }
test_expect_success ABIDIFF,DEBUG_TYPES 'no type and no function of a release has changed' '
    for n in $releases; do
        gunzip <"$data/release-$n.abi.gz" >old.abi && compare_abi $n old.abi || return 1
    done &&
    sed "/name=.dfs_put_options./s/size-in-bits=.320./size-in-bits=\"256\"/" old.abi >other.abi &&
    test_expect_code 4 compare_abi $n other.abi
'

# build_examples N PROGRAM…: builds the released example PROGRAM.c as release-N/PROGRAM, with the headers of
# release N and a library that has only its symbols. The symbols of release 1 had no versions.
build_examples () {
    n=$1
    shift
    mkdir release-$n && sed "s/.*/void & (void) {}/" functions-$n >release-$n/dfs.c &&
        for i in $(seq $n); do echo "DFS_$((i - 1)) { $(sed 's/$/;/' introduced-$i) };"; done >release-$n/map &&
        ${CC:-gcc} -w -fno-builtin -shared -fPIC -Wl,-soname,libdfs.so.0 release-$n/dfs.c -o release-$n/libdfs.so \
            $(test $n -eq 1 || echo -Wl,--version-script=release-$n/map) &&
        for p; do
            ${CC:-gcc} $flags -Werror -I"$data/release-$n" "$data/examples/$p.c" -o "release-$n/$p" \
                -Lrelease-$n -ldfs || return 1
        done
}
with_library () {
    LD_LIBRARY_PATH=$builddir/client/.libs "$@"
}
test_expect_success 'programs of each release compile, and run with this library' '
    build_examples 1 backup tree && readelf -V release-1/tree >needs && ! grep DFS_ needs &&
    build_examples 2 backup tree store patch "then" sizes && readelf -V release-2/patch >needs && grep DFS_1 needs &&
    build_examples 3 backup tree && build_examples 4 backup tree && build_examples 5 backup tree &&
    cluster_up c --brokers 1 --workers 1 --replicas 1 &&
    for n in $releases; do
        random_file f 5000000 $n && with_library release-$n/backup f /d/f$n back$n && cmp f back$n &&
        with_library release-$n/tree / /d/f$n >out && grep " d/f$n\$" out && grep "on w1" out &&
        test_expect_code 3 with_library release-$n/tree /none || return 1
    done
'

test_expect_success 'programs of release 2 stream, write in place, read snapshots and make asynchronous calls' '
    random_file g 200000 g && with_library release-2/store /g <g && dfs-client snapshot create before &&
    with_library release-2/patch /g 200000 patched >out && printf patched | cat g - >expected &&
    dfs-client cat /g >out && cmp expected out && with_library release-2/then before /g >out && cmp g out &&
    with_library release-2/sizes /g >out && grep 200007 out && cluster_down c
'

test_done
