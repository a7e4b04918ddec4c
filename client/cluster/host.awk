# SPDX-License-Identifier: MPL-2.0
# Turns each function of host.sh into a C string for "printf %b", with the functions that it names.
function add(name,    words, n, i) {
    if (!(name in code) || name in added)
        return
    added[name]
    printf "%s", code[name]
    n = split(code[name], words, /[^a-z_]+/)
    for (i = 1; i <= n; i++)
        add(words[i])
}
/^[a-z_]+ \(\) [{]$/ { names[++count] = $1 }
count && !/^ *(#|$)/ {
    sub(/^ */, "")
    gsub(/\\/, "&&&&")
    gsub(/["?]/, "\\\\&")
    code[names[count]] = code[names[count]] " \\\n    \"" $0 "\\\\n\""
}
END {
    for (k = 1; k <= count; k++) {
        split("", added)
        printf "#define HOST_SH_%s", names[k]
        add(names[k])
        print ""
    }
}
