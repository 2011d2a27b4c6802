namespace Holdfast.Engine.Model;

/// <summary>
/// Which mode an entry should have, written as for <c>chmod</c>: octal (<c>775</c>) or symbolic (<c>ug+rw,o=rX</c>). An octal
/// mode keeps the setgid and sticky bits that a directory has.
/// </summary>
public sealed class ModeRule
{
    private const int SetIds = Modes.O6000;
    private const int Sticky = Modes.O1000;
    private const int Permissions = Modes.O777;
    private const int Execute = Modes.O111;
    private readonly Step[] _steps;

    private ModeRule(string text, Step[] steps) => (Text, _steps) = (text, steps);

    private enum From : byte
    {
        Value,
        ExecuteIfAny,
        User,
        Group,
        Others,
    }

    /// <summary>The rule as <c>chmod</c> takes it.</summary>
    public string Text { get; }

    /// <summary>Whether it is possible under this rule that somebody may list a directory and not enter it.</summary>
    public bool BlocksDirectories
    {
        get
        {
            var mode = Apply(Permissions, isDirectory: true);
            return ((mode >> 2) & ~mode & Execute) != 0;
        }
    }

    /// <summary>Reads a mode.</summary>
    /// <exception cref="FormatException">It is no mode.</exception>
    public static ModeRule Parse(string text) => TryParse(text) ?? throw new FormatException($"'{text}' is not a mode");

    /// <summary>Reads a mode; null when it is none, or one that would change a mode again each time it is applied.</summary>
    public static ModeRule? TryParse(string text)
    {
        var steps = Octal(text) ?? Symbolic(text);
        if (steps is null) return null;
        var rule = new ModeRule(char.IsAsciiDigit(text[0]) ? text.Replace("o", "", StringComparison.Ordinal).TrimStart('0').PadLeft(3, '0') : text, steps);
        return rule.IsStable() ? rule : null;
    }

    /// <summary>The mode that an entry with a given mode should have.</summary>
    public int Apply(int mode, bool isDirectory)
    {
        foreach (var step in _steps) mode = step.Apply(mode, isDirectory);
        return isDirectory ? mode : mode & Permissions;
    }

    /// <inheritdoc/>
    public override string ToString() => Text;

    private static Step[]? Octal(string text)
    {
        var digits = text.StartsWith("0o", StringComparison.Ordinal) ? text[2..] : text;
        if (digits.Length is not (3 or 4) || !digits.All(digit => digit is >= '0' and <= '7')) return null;
        var mode = Convert.ToInt32(digits, 8);
        return [new Step('=', Permissions, From.Value, mode & Permissions), new Step('+', SetIds | Sticky, From.Value, mode & ~Permissions)];
    }

    private static Step[]? Symbolic(string text)
    {
        var steps = new List<Step>();
        foreach (var clause in text.Split(','))
        {
            var (affected, i) = (0, 0);
            for (; i < clause.Length && "ugoa".Contains(clause[i], StringComparison.Ordinal); i++)
                affected |= clause[i] switch { 'u' => Modes.O4700, 'g' => Modes.O2070, 'o' => Modes.O1007, _ => Modes.O7777 };
            if (affected == 0 || i == clause.Length) return null;
            while (i < clause.Length)
            {
                var change = clause[i++];
                if (change is not ('+' or '-' or '=')) return null;
                var end = clause.AsSpan(i).IndexOfAny("+-=");
                var what = end < 0 ? clause[i..] : clause.Substring(i, end);
                if (Read(change, affected, what) is not { } step) return null;
                steps.Add(step);
                i += what.Length;
            }
        }
        return [.. steps];
    }

    private static Step? Read(char change, int affected, string what)
    {
        if (what is "u" or "g" or "o") return new Step(change, affected, what[0] switch { 'u' => From.User, 'g' => From.Group, _ => From.Others }, 0);
        var (value, from) = (0, From.Value);
        foreach (var letter in what)
        {
            if (letter == 'X') from = From.ExecuteIfAny;
            else if (letter switch { 'r' => Modes.O444, 'w' => Modes.O222, 'x' => Execute, 's' => SetIds, 't' => Sticky, _ => 0 } is > 0 and var bits) value |= bits;
            else return null;
        }
        return new Step(change, affected, from, value);
    }

    // Otherwise each run would find something to change.
    private bool IsStable()
    {
        for (var mode = 0; mode <= (SetIds | Sticky | Permissions); mode++)
        {
            foreach (var isDirectory in (ReadOnlySpan<bool>)[false, true])
            {
                var once = Apply(mode, isDirectory);
                if (Apply(once, isDirectory) != once) return false;
            }
        }
        return true;
    }

    private readonly record struct Step(char Change, int Affected, From From, int Value)
    {
        public int Apply(int mode, bool isDirectory)
        {
            var value = Value | From switch
            {
                From.ExecuteIfAny => isDirectory || (mode & Execute) != 0 ? Execute : 0,
                From.User => ((mode >> 6) & 7) * Execute,
                From.Group => ((mode >> 3) & 7) * Execute,
                From.Others => (mode & 7) * Execute,
                _ => 0,
            };
            value &= Affected;
            return Change switch
            {
                '+' => mode | value,
                '-' => mode & ~value,
                // A directory keeps its set-id bits unless they are named.
                _ => (mode & ~(isDirectory ? Affected & ~SetIds : Affected)) | value,
            };
        }
    }
}
