# shellcheck shell=bash
# Part of ./test: reads the logs and reports of its parts, and adds and prints their results.

longest_line=400

# Keeps the beginning and the end of a long text: one has the kind of a failure, the other its cause and place.
shorten() {
    sed '/^ *$/d; /--- End of stack trace/d' | cut -c "-$longest_line" | uniq |
        awk 'NR <= 8 { print; next } { rest[NR] = $0 }
            END { if (NR > 14) print "      …"; for (at = NR > 14 ? NR - 5 : 9; at <= NR; at++) print rest[at] }'
}

# Sets code and seconds from NAME.end; a part without this file has failed.
read_end() { read -r code seconds <"${2:-$artifacts}/$1.end" 2>/dev/null || code=none seconds=0; }

# Number behind a word in the last summary line of an xunit runner.
count() { grep -E '^ .* Total: [0-9]+' "$2" | tail -1 | grep -oE "$1: [0-9]+" | grep -oE '[0-9]+'; }

# Adds the results of a runner. A runner without a summary has crashed, which is a failure.
take_suite() {
    local name=$1 log=$artifacts/$1.log code seconds total errors bad skips
    read_end "$name"
    total=$(count Total "$log")
    if [ -z "$total" ]; then
        grep -av '^Ok, passed [0-9]* tests' "$log" | tail -40 | cut -c "-$longest_line"
        echo "not ok $name: the runner ended with $code and no summary"
        failed=$((failed + 1))
        return
    fi
    # The runner leaves the other numbers out when there was nothing to run.
    errors=$(count Errors "$log") bad=$(count Failed "$log") skips=$(count Skipped "$log")
    bad=$((${bad:-0} + ${errors:-0})) skips=${skips:-0}
    if [ "$bad" -eq 0 ] && [ "$code" != 0 ]; then
        tail -20 "$log"
        echo "not ok $name: the runner ended with $code"
        bad=1 total=$((total + 1))
    fi
    if [ "$bad" -gt 0 ]; then
        failed_suites+=("$name")
        # Blocks of failures alone: from a line with [FAIL] to the next line of another block.
        awk '/ \[FAIL\]$/ { show = 1 } / \[(SKIP|PASS)\]$/ || /^  (Finished|Starting|Discover)/ || /^===/ { show = 0 } show' "$log" |
            head -400 | cut -c "-$longest_line"
    fi
    awk '/ \[SKIP\]$/ { getline; sub(/^ +/, ""); reasons[$0]++ } END { for (r in reasons) print "  " reasons[r] " skipped: " r }' "$log"
    passed=$((passed + total - bad - skips)) failed=$((failed + bad)) skipped=$((skipped + skips))
    echo "$name: $((total - bad - skips)) passed, $bad failed, $skips skipped in $seconds s"
}

count_checks() { echo "$(grep -c '^ok ' "$1") $(grep -c '^not ok ' "$1") $(grep -c '^skip ' "$1")"; }

# Sets good, bad and skips from the files of a script, and code and seconds. One that ended early has failed.
count_script() {
    local log=$1.log
    read_end "$(basename "$1")" "$(dirname "$1")"
    read -r good bad skips < <(count_checks "$log")
    case $code:$bad:$((good + skips)) in
        [01]:[1-9]* | 0:0:[1-9]*) ;;
        *)
            echo "not ok $(basename "$1"): ended with $code after $good checks" >>"$log"
            bad=$((bad + 1))
            ;;
    esac
}

# check_output LOG LINE: a "not ok" line of a script with its reason, which is indented below it or in the errors.
check_output() {
    local reason
    reason=$(LINE=$2 awk '!/^ / { shown = $0 == ENVIRON["LINE"]; next } shown' "$1")
    echo "$2" | cut -c -1000
    if [ -n "$reason" ]; then echo "$reason"; else tail -20 "$1.err" | sed 's/^/    /'; fi | shorten
}

# Adds the results of a script.
take_script() {
    local name log code seconds good bad skips line
    name=$(script_name "$1")
    log=$artifacts/$name.log
    count_script "$artifacts/$name"
    grep '^skip ' "$log"
    grep '^not ok ' "$log" | while IFS= read -r line; do check_output "$log" "$line"; done | head -400
    [ "$bad" -eq 0 ] || failed_scripts+=("$1")
    passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + skips))
    echo "${name/-/ }: $good passed, $bad failed, $skips skipped in $seconds s"
}

# The slowest tests of all parts, from the reports of the xunit runners and from checks that end in "# time=…ms".
list_slowest() {
    local report name
    echo "slowest tests:"
    {
        for report in "$artifacts"/*.xml; do
            name=$(basename "$report" .xml)
            grep -oE '<test [^>]*>' "$report" | sed -nE "s/^<test .* name=\"(Holdfast\.[A-Z][a-z]+\.)?([^\"]*)\".* time=\"([0-9.]+)\".*/\\3 $name: \\2/p"
        done
        for report in "$artifacts"/script-*.log; do
            name=$(basename "$report" .log)
            sed -nE "s/^(not )?ok ([0-9]+ - )?(.*) # time=([0-9.]+)ms$/\\4 \\3/p" "$report" | awk -v name="${name#script-}" '{ $1 = $1 / 1000 " " name ":"; print }'
        done
    } 2>/dev/null | LC_ALL=C sort -rn | head -20 | sed -e 's/\\*&quot;/"/g; s/&lt;/</g; s/&gt;/>/g; s/&amp;/\&/g' | awk '{ time = $1; sub(/^[^ ]+ /, ""); printf "%7.1f s  %s\n", time, $0 }'
}
