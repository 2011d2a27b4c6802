namespace Holdfast.Daemon.Configuration;

/// <summary>One word of the configuration: the single source of what is read, shown, completed by editors and documented.</summary>
/// <param name="Key">The word.</param>
/// <param name="Shape">What may stand behind it.</param>
/// <param name="Meaning">What it means, in a sentence.</param>
internal sealed record Field(string Key, Shape Shape, string Meaning)
{
    /// <summary>The value when nobody says one, as text; null for none. <c>{state}</c> stands for the state directory.</summary>
    public string? Default { get; init; }

    /// <summary>In words, what holds when nobody says anything and <see cref="Default"/> is null.</summary>
    public string? DefaultInWords { get; init; }

    /// <summary>A kind that has another default; null for none.</summary>
    public (string Kind, string Value)? DefaultOfKind { get; init; }

    /// <summary>Kinds of store or job that know the word; empty for all.</summary>
    public IReadOnlyList<string> Kinds { get; init; } = [];

    /// <summary>Kinds that cannot do without it; <c>*</c> for all.</summary>
    public IReadOnlyList<string> RequiredBy { get; init; } = [];

    /// <summary>Whether the value is the path of a program, or of a file that can name one.</summary>
    public bool NamesProgram { get; init; }

    /// <summary>Another spelling that is understood.</summary>
    public string? Alias { get; init; }

    /// <summary>Puts the value into the record that is made of the section, and returns that; null for fields that are read elsewhere. <see cref="RecordFields{T}"/> creates it.</summary>
    public Func<object, SettingsMap, string, object>? Apply { get; init; }

    /// <summary>Whether the word belongs to a section of this kind.</summary>
    public bool BelongsTo(string? kind) => Kinds.Count == 0 || kind is null || Kinds.Contains(kind);

    /// <summary>Whether a section of this kind needs the word.</summary>
    public bool IsRequiredBy(string? kind) => RequiredBy.Contains("*") || (kind is not null && RequiredBy.Contains(kind));
}

/// <summary>The words of one mapping.</summary>
/// <param name="Fields">The words, in the order in which they are shown.</param>
internal sealed record FieldTable(IReadOnlyList<Field> Fields)
{
    /// <summary>The field of a key, or null.</summary>
    public Field? Find(string key) => Fields.FirstOrDefault(field => field.Key == key || field.Alias == key);

    /// <summary>The field of a key in a section of a kind; of another kind when this one has none, or null.</summary>
    public Field? Find(string key, string? kind) => Fields.FirstOrDefault(field => (field.Key == key || field.Alias == key) && field.BelongsTo(kind)) ?? Find(key);

    /// <summary>Puts the values of all fields into a record. What was not said, or cannot be used, keeps the value that the record has.</summary>
    /// <param name="record">The record with its defaults.</param>
    /// <param name="settings">All settings.</param>
    /// <param name="prefix">Path of the section in them, with a dot behind it; empty at the top.</param>
    public T Read<T>(T record, SettingsMap settings, string prefix) where T : class =>
        Fields.Where(field => field.Apply is not null).Aggregate(record, (read, field) => (T)field.Apply!(read, settings, prefix + field.Key));
}
