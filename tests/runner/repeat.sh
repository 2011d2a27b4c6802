# shellcheck shell=bash
# Part of ./test: repeats at the end, once and alone, what failed. On a busy machine tests fail that wait for something.
#
# What passed in one of the two runs is listed as unstable, with its outputs, and counts as passed. What fails again,
# or could not be repeated, has failed, and is listed last with its reason.
# Files of repetitions are in artifacts/test/repeat/.

# More failures than this are no accident: they are not repeated.
most_repeated=25
# Repetitions end this many seconds after the start of the script, and take no longer than the second number.
case $mode in long) repeat_until=360000 repeat_limit=7200 ;; *) repeat_until=5250 repeat_limit=900 ;; esac

failed_suites=() failed_scripts=() unstable=() failures=()

# Names are escaped differently in reports, logs and lists of tests. Their letters and digits are the same.
key_function='function key(name) { gsub(/&[#A-Za-z0-9]+;|\\u[0-9A-Fa-f][0-9A-Fa-f][0-9A-Fa-f][0-9A-Fa-f]/, "", name); gsub(/[^A-Za-z0-9.-]/, "", name); return name }
function attribute(name) { return match($0, " " name "=\"[^\"]*\"") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4) : "" }'

# What failed according to the report of an xunit runner, a line each: key, class, method, name. The method is "-" for a class whose
# fixture could not be disposed of.
failures_of() {
    LC_ALL=C grep -aoE '<test [^>]* result="Fail"[^>]*>|<error type="test-class-cleanup" name="[^"]*"' "$1" 2>/dev/null |
        LC_ALL=C awk "$key_function"' { name = attribute("name"); print key(name) "\t" (/^<error/ ? name : attribute("type")) "\t" (/^<error/ ? "-" : attribute("method")) "\t" name }'
}

# test_ids FAILURES LIST: ids of the test cases that failed, from the list of all that the runner prints as JSON. Rows of a theory whose
# arguments cannot be listed have the id of their method.
test_ids() {
    sed 's/{"Assembly":/\n&/g' "$2" | LC_ALL=C awk -F '\t' "$key_function"'
        FNR == NR { keys[$1]; if ($3 == "-") classes[$2]; else methods[$2 "." $3]; next }
        match($0, /","ID":"[0-9a-f]+"/) {
            id = substr($0, RSTART + 8, RLENGTH - 9)
            name = substr($0, 1, RSTART - 1); sub(/.*"DisplayName":"/, "", name)
            class = $0; sub(/.*","Class":"/, "", class); sub(/".*/, "", class)
            if (key(name) in keys || class in classes || name in methods) print id
        }' "$1" -
}

# What an xunit runner said of one failure.
failure_output() {
    LC_ALL=C awk -v wanted="$2" "$key_function"'
        / \[(FAIL|SKIP|PASS)\]$|^    \[Test .* Failure \(|^  (Finished|Starting|Discover)|^===/ {
            name = $0; sub(/ \[FAIL\]$/, "", name); sub(/^    \[Test Class Cleanup Failure \(/, "", name); sub(/\)\] .*/, "", name)
            shown = key(name) == wanted
        }
        shown && /^ /' "$1" | shorten
}

# add_unstable NAME FAILED-OUTPUT [PASSED-OUTPUT]
add_unstable() { unstable+=("$1"$'\n'"$(printf '%s\n' "$2" "${3:+passed:}" "${3:-}" | sed -e '/^ *$/d; s/^/    /')"); }

# add_failure HEADING OUTPUT
add_failure() { failures+=("$1"$'\n'"$2"); }

# What a test wrote, from the log of a runner that shows it.
test_output() {
    LC_ALL=C awk -v wanted="$2" "$key_function"'
        / \[OUTPUT\] / { name = $0; sub(/ \[OUTPUT\] .*/, "", name); if (key(name) == wanted) { sub(/.* \[OUTPUT\] /, "      "); print } }' "$1" | shorten
}

# Seconds that repetitions may still take.
repeat_left() {
    local now=$((SECONDS - began)) end
    end=$((repeat_began + repeat_limit))
    [ "$end" -le "$repeat_until" ] || end=$repeat_until
    echo $((end - now))
}

repeat_suite() {
    local name=$1 first=$artifacts/$1 artifacts=$artifacts/repeat left command=() ids=() key class method shown again line
    left=$(repeat_left)
    mapfile -d '' -t command <"$first.command"
    failures_of "$first.xml" >"$artifacts/$name.failures"
    timeout 120 "${command[@]}" -preEnumerateTheories -list full/json >"$artifacts/$name.list" 2>/dev/null </dev/null
    for line in $(test_ids "$artifacts/$name.failures" "$artifacts/$name.list"); do ids+=(-id "$line"); done
    # The report of another user's runner is a file of that user.
    cp --attributes-only --preserve=mode,ownership "$first.xml" "$artifacts/$name.xml"
    [ ${#ids[@]} -eq 0 ] || run_suite "$name" "$left" "${command[@]}" -preEnumerateTheories -parallel none -showLiveOutput "${ids[@]}"
    again=$(failures_of "$artifacts/$name.xml" | cut -f 1)
    while IFS=$'\t' read -r key class method shown; do
        shown=$(sed -e 's/\\*&quot;/"/g; s/&lt;/</g; s/&gt;/>/g; s/&amp;/\&/g' <<<"$shown")
        if grep -qxF -e "$key" <<<"$again"; then
            add_failure "failed again: $name" "$(failure_output "$artifacts/$name.log" "$key")"
        elif ! has_passed "$artifacts/$name.xml" "$key" "$class" "$method"; then
            add_failure "could not be repeated: $name: $shown" "$(failure_output "$first.log" "$key")"
        else
            passed=$((passed + 1)) failed=$((failed - 1))
            add_unstable "$name: $shown" "$(failure_output "$first.log" "$key")" "$(test_output "$artifacts/$name.log" "$key")"
        fi
    done <"$artifacts/$name.failures"
}

# Whether a test passed according to a report; without a method, whether one of the class did.
has_passed() {
    LC_ALL=C grep -aoE '<test [^>]* result="Pass"[^>]*>' "$1" 2>/dev/null |
        LC_ALL=C awk -v wanted="$2" -v class="$3" -v method="$4" "$key_function"' method == "-" ? attribute("type") == class : key(attribute("name")) == wanted { found = 1 } END { exit !found }'
}

# compare_checks FIRST-LOG SECOND-LOG: a line for each check that failed in one of two runs of a script. It has the
# verdict, the number of the run and the "not ok" line. A failure without a counterpart in the second run, such as an
# early end, is unstable only if that run has no failure and no further skip.
compare_checks() {
    awk '{ run = FILENAME == ARGV[1] ? 1 : 2 }
        /^skip / { skips[run]++ }
        match($0, /^(not )?ok ([0-9]+ - )?/) {
            name = substr($0, RLENGTH + 1)
            sub(/ # time=[0-9.]+ms$/, "", name)
            # Checks without a number have their reason behind a colon.
            if (!/^(not )?ok [0-9]+ - /) sub(/: .*/, "", name)
            name = name SUBSEP (++seen[run, name])
            if (/^ok /) { good[run, name]; next }
            if (!(name in line)) order[++count] = name
            bad[run, name]; has_failed[run] = 1; line[name] = run "\t" $0
        }
        END {
            for (at = 1; at <= count; at++) {
                name = order[at]
                has_passed = (1, name) in good || (2, name) in good || (!has_failed[2] && skips[2] <= skips[1])
                print (has_passed ? "unstable" : "failed") "\t" line[name]
            }
        }' "$1" "$2"
}

repeat_script() {
    local name first=$artifacts artifacts=$artifacts/repeat good bad skips code seconds
    local checks skips_before verdict run line log
    name=$(script_name "$1")
    FAILED_CHECKS=$(grep '^not ok ' "$first/$name.log") run_script "$1" "$(repeat_left)"
    read -r good bad skips < <(count_checks "$first/$name.log")
    passed=$((passed - good)) failed=$((failed - bad)) skipped=$((skipped - skips))
    checks=$((good + bad + skips)) skips_before=$skips
    count_script "$artifacts/$name"
    # The second run has fewer checks if it left out what had passed, and more if the first one ended early.
    if [ $((good + bad + skips)) -ge "$checks" ]; then checks=$((good + bad + skips)); else skips=$skips_before; fi
    bad=0
    while IFS=$'\t' read -r verdict run line; do
        if [ "$run" = 1 ]; then log=$first/$name.log; else log=$artifacts/$name.log; fi
        if [ "$verdict" = unstable ]; then
            add_unstable "${name/-/ }, in run $run" "$(check_output "$log" "$line" | sed '1s/^not ok //')"
        else
            bad=$((bad + 1))
            add_failure "failed: ${name/-/ }" "$(check_output "$log" "$line")"
        fi
    done < <(compare_checks "$first/$name.log" "$artifacts/$name.log")
    passed=$((passed + (checks > bad + skips ? checks - bad - skips : 0)))
    failed=$((failed + bad)) skipped=$((skipped + skips))
}

repeat_failed() {
    local name count=0 repeat_began=$((SECONDS - began))
    [ $((${#failed_suites[@]} + ${#failed_scripts[@]})) -gt 0 ] || return 0
    for name in "${failed_suites[@]}"; do count=$((count + $(failures_of "$artifacts/$name.xml" | wc -l))); done
    count=$((count + ${#failed_scripts[@]}))
    if [ "$count" -gt "$most_repeated" ]; then
        echo "$count failures are too many to be repeated"
        return
    fi
    mkdir -p "$artifacts/repeat"
    echo "repeating what failed"
    for name in "${failed_suites[@]}"; do can_repeat "$name" && repeat_suite "$name"; done
    for name in "${failed_scripts[@]}"; do can_repeat "$name" && repeat_script "$name"; done
    if [ ${#unstable[@]} -gt 0 ]; then
        printf '\nunstable: failed in one run, and passed in the other:\n'
        printf '  %s\n' "${unstable[@]}"
    fi
    [ ${#failures[@]} -eq 0 ] || printf '\n%s\n' "${failures[@]}"
}

can_repeat() {
    [ "$(repeat_left)" -ge 30 ] && return
    echo "no time is left to repeat $1"
    return 1
}
