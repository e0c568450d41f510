namespace Actors.Typed.RoundTrips;

internal enum Severity
{
    /// <summary>It is never refused, because it is wanted, or Akka's default serializer loses the same.</summary>
    Notice,

    /// <summary>It may be a loss. Only the strict mode refuses it.</summary>
    Doubt,

    /// <summary>The value cannot be read as its own type. That is a loss, unless its reader uses another type.</summary>
    Unreadable,
    Loss,
}

/// <summary>What a value has beside its JSON, such as a private field or a comparer.</summary>
internal enum HiddenData
{
    None,

    /// <summary>It stays as the value was built.</summary>
    Constant,
    Variable,
}

/// <summary>A member of a type, or the type itself.</summary>
internal sealed record Place(Type Type, string? Member = null)
{
    public override string ToString() => Member is null ? Type.Name : $"{Type.Name}.{Member}";
}

/// <summary>Something that JSON does not keep. The text names the member and the cure, and never quotes a value.</summary>
/// <remarks>A state machine stores the text of a loss as its reply, so a change of such a text needs a level.</remarks>
internal sealed record Finding(Severity Severity, Type Type, string Text)
{
    public bool IsCertain => Severity >= Severity.Unreadable;

    public HiddenData Hidden { get; init; }
}

internal enum DifferenceKind
{
    /// <summary>A member that JSON writes was read with another value.</summary>
    Changed,
    ChangedItems,

    /// <summary>The same for a member that JSON cannot set.</summary>
    NotRestored,
    Subtype,

    /// <summary>A union was read as another of its cases.</summary>
    OtherCase,

    /// <summary>JSON restores none of the fields of a value.</summary>
    Opaque,
    UnwrittenField,
    CollectionField,
    SetAsList,
    Comparer,

    /// <summary>A collection with a default comparer is read with another one, so none of the application's is lost.</summary>
    OtherComparer,
    BrokenText,
}

/// <summary>One way in which a value differs from the value that was read from its JSON.</summary>
/// <param name="Actual">The type of the value at that place.</param>
/// <param name="Read">The type that a subtype was read as.</param>
internal readonly record struct Difference(DifferenceKind Kind, Place Place, Type? Actual = null, Type? Read = null)
{
    public HiddenData Hidden { get; init; }

    public bool IsChange =>
        Kind is DifferenceKind.Changed or DifferenceKind.ChangedItems or DifferenceKind.NotRestored or DifferenceKind.OtherCase;

    public static Difference OfComparer(Place place) => new(DifferenceKind.Comparer, place) { Hidden = HiddenData.Constant };

    /// <param name="jsonDiffers">False when both values have the same JSON. A converter may then have rounded on purpose.</param>
    public Finding ToFinding(bool jsonDiffers) => Kind switch
    {
        DifferenceKind.OtherCase => With(
            Severity.Loss, "would be read as another case of its union: use a base record that names each case with [JsonDerivedType]"),
        _ when IsChange && !jsonDiffers => With(
            Severity.Doubt,
            "is read back with another value: declare its exact type, check its converter, and pass a value that no longer changes; "
            + "or mark it with [Derived]"),
        DifferenceKind.Changed => With(
            Severity.Loss,
            "would lose its data in JSON, which reads another value: check its constructor, setter, converter and [JsonIgnore] condition"),
        DifferenceKind.NotRestored => With(
            Severity.Loss,
            "would lose its data in JSON: give it a setter or a parameter of the constructor, mark its field with [JsonInclude], "
            + $"or give {Place.Type.Name} a converter of System.Text.Json"),
        DifferenceKind.ChangedItems => With(
            Severity.Loss, "would lose its data in JSON, which reads other items or another order: use a list or array with a setter"),
        DifferenceKind.Subtype => With(
            Severity.Loss,
            $"has the type {Actual!.Name}, which would be read as {Read!.Name}: "
            + $"add [JsonDerivedType(typeof({Actual.Name}), \"a name\")] to {Read.Name}"),
        DifferenceKind.Opaque => With(
            Severity.Loss,
            $"would lose its data in JSON, which keeps no field of {Actual!.Name}: give that type a converter of System.Text.Json, "
            + "or mark each field with [JsonInclude] or [Derived]"),
        DifferenceKind.UnwrittenField => With(
            Severity.Doubt,
            "is not written, and is read back with another value: mark it with [JsonInclude], or a cache with [Derived], "
            + $"or give {Place.Type.Name} a converter of System.Text.Json"),
        DifferenceKind.SetAsList => With(Severity.Doubt, "is a set, and is read back as a list that takes duplicates: declare it as ISet"),
        DifferenceKind.CollectionField => With(
            Severity.Doubt, "is not written, because JSON has only the items of a collection: move it out, or mark it with [Derived]"),
        DifferenceKind.Comparer => With(
            Severity.Doubt, "is read back without its comparer: give it a setter that copies the items with that comparer"),
        DifferenceKind.OtherComparer => With(
            Severity.Notice, "is read back with another comparer: declare its exact type, and create it as its setter does"),
        _ => With(Severity.Notice, "has half of a surrogate pair, which is read as U+FFFD: cut texts between whole characters"),
    };

    private Finding With(Severity severity, string problem) => new(severity, Place.Type, $"{Place} {problem}") { Hidden = Hidden };
}
