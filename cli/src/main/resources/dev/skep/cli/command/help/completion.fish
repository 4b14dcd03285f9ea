# fish completion for skep. Load it with: skep completion fish | source
function __skep_complete
    set -l words (commandline -opc)
    # Remove quotes and backslashes from the incomplete word.
    set -l current (commandline -ct | string replace -ra '[\x22\x27\x5c]' '')
    set -l program (string replace -r -- "^~" $HOME $words[1])
    for line in ($program __complete $words[2..] "$current" 2>/dev/null)
        if test "$line" = :files
            set -l option (string match -r -- '^--[^=]*=' "$current")
            set -l path (string replace -r -- '^--[^=]*=' '' "$current")
            for file in (__fish_complete_path "$path")
                printf '%s\n' "$option$file"
            end
        else
            printf '%s\n' $line
        end
    end
end
complete -c skep -e
complete -c skep -f -a '(__skep_complete)'
