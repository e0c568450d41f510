using Actors.Typed.RoundTrips;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace Actors.Hosting.NamedTypes;

/// <summary>A type with the name under which it is sent and stored.</summary>
internal sealed record Declaration(string Name, Type Type, NamedTypeOptions Options);

/// <summary>The named types of one actor system.</summary>
internal sealed class Declarations : Setup
{
    private readonly List<Declaration> _types = [];

    public IReadOnlyList<Declaration> Types => _types;

    public Dictionary<string, Type> FormerNames { get; } = [];

    public FallbackSetup Fallback => field ??= new FallbackSetup(this);

    public ValueTrial Trial { get; } = new();

    public PartialReads PartialReads { get; } = new();

    /// <summary>Akka creates its serializers several times, so they cannot remember what they have logged.</summary>
    public FindingLog Log { get; } = new();

    /// <summary>What the types show without any value.</summary>
    public List<Finding> Doubts { get; } = [];

    /// <summary>True when the replicated journal refuses an application's type that only Akka's JSON serializer could store.</summary>
    public bool RequiresNames { get; set; }

    /// <exception cref="ConfigurationException">JSON cannot build a type, or the strict mode has a doubt.</exception>
    public void Add(IEnumerable<(string Name, Type Type)> types, NamedTypeOptions options)
    {
        var json = NamedJson.Create(options);
        List<Finding> doubts = [];
        foreach (var (name, type) in types)
        {
            if (json.WhyUnreadable(type) is { } reason)
                throw new ConfigurationException($"{type} cannot be built from JSON: {reason}");
            doubts.AddRange(json.Shapes.OpaqueWithin(type));
            foreach (var (shape, _) in json.Shapes.Within(type))
            {
                doubts.AddRange(FallbackAttributes.WithoutEffectIn(shape));
                doubts.AddRange(FallbackAttributes.DroppedFrom(shape, json.Shapes.Fields, isChangingOver: options.ReadOnly));
            }

            Add(new Declaration(name, type, options));
        }

        if (doubts.FindAll(options.Refuses) is [_, ..] refused)
            throw new ConfigurationException($"named types are strict, and {FindingLog.LineOf(refused.Distinct())}");
        Doubts.AddRange(doubts);
    }

    private void Add(Declaration added)
    {
        var (name, type, options) = added;
        var same = _types.FindIndex(other => (other.Name, other.Type, other.Options.Codec) == (name, type, options.Codec));
        if (same >= 0)
        {
            if (options.Strict)
                _types[same] = added;       // a type is strict if one of its lists is
            return;
        }

        if (_types.Find(other => other.Name == name && other.Type != type) is { } namesake)
            throw new ConfigurationException($"{namesake.Type} and {type} both have the name '{name}': give the newer one another name");
        if (_types.Find(other => other.Type == type) is { } earlier)
            throw new ConfigurationException($"{type} is listed as '{earlier.Name}' and as '{name}': give it one name and one codec");
        _types.Add(added);
    }
}
