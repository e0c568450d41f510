using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;

namespace Actors.Contracts;

/// <summary>Finds a member in JSON that this program would ignore, and that a contract has added after this program's own.</summary>
/// <remarks>A member of an earlier contract was removed on purpose. Without a later contract, no JSON is parsed.</remarks>
/// <param name="metadata">Gives this node's present copy of the metadata.</param>
internal sealed class LaterMembers(IReadOnlyList<Contract> own, string application, Func<RootCopy> metadata, TimeProvider time)
    : ILaterMembers
{
    private static readonly TimeSpan WaitMemory = TimeSpan.FromMinutes(1);

    private readonly HashSet<string> _texts = [.. own.Select(contract => contract.Text)];
    private volatile Successors _known = new(RootCopy.Empty, []);
    private volatile Wait? _lastWait;

    /// <summary>Null when nothing has waited for a minute, or no later contract is kept any more.</summary>
    public string? WhyWorkWaits()
    {
        if (_lastWait is not { } wait || Present().ByType.Count == 0)
            return null;
        return time.GetElapsedTime(wait.At) < WaitMemory ? wait.Reason : null;
    }

    public void NoteWait(string why) => _lastWait = new Wait($"work waits for a newer node, because {why}", time.GetTimestamp());

    public string? WhyPartial(Type type, ReadOnlySpan<byte> json)
    {
        if (!Present().ByType.TryGetValue(type, out var successors) || Parse(json) is not { } value)
            return null;
        return successors.Select(later => later.WhyPartial(value)).FirstOrDefault(why => why is not null);
    }

    // The serializer reports what is no JSON.
    private static JsonElement? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = 1_000 });
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private Successors Present()
    {
        var copy = metadata();
        var known = _known;
        if (ReferenceEquals(known.Copy, copy))
            return known;

        var versions = ContractAdmission.KeptIn(copy, application).ToLookup(kept => kept.Name);
        var successors =
            from contract in own
            from later in AfterOwn([.. versions[contract.Name]])
            where later.Defaults is not null        // in 0.5.0, a program could return to an earlier contract to remove a member
            group new Successor(contract.Root.Schema, later) by contract.Type;
        known = new Successors(copy, successors.ToDictionary(ofType => ofType.Key, ofType => ofType.ToList()));
        _known = known;
        return known;
    }

    // A program may read one collection with two types.
    private List<KeptContract> AfterOwn(List<KeptContract> versions) =>
        versions.FindLastIndex(kept => _texts.Contains(kept.Shape)) is >= 0 and var last ? versions[(last + 1)..] : [];

    private sealed record Wait(string Reason, long At);

    private sealed record Successors(RootCopy Copy, Dictionary<Type, List<Successor>> ByType);

    /// <summary>A schema of this program, and one later version of it.</summary>
    private sealed class Successor(Schema ownRoot, KeptContract kept)
    {
        private readonly Schema _laterRoot = SchemaText.Read(kept.Shape)[0].Schema;
        private readonly JsonElement _defaults = JsonElement.Parse(kept.Defaults!);

        public string? WhyPartial(JsonElement value) => Find(value, ownRoot, _laterRoot) is { } member
            ? $"'{kept.Name}' has {member}, which only a later release reads: finish the roll-out, "
                + $"or give it up after a rollback with 'actors contracts forget {kept.Name} {kept.Version} --yes'"
            : null;

        private static Schema? PartOf(Schema schema, string name) => schema.Parts.Find(part => part.Name == name)?.Schema;

        private static bool KeepsUnknownMembers(Schema own) =>
            own.Type?.GetMembers().Any(member => member.IsDefined(typeof(JsonExtensionDataAttribute), inherit: true)) is true;

        private string? Find(JsonElement value, Schema? own, Schema? later)
        {
            if (own is null || later is null || !own.IsCompared)
                return null;
            return (value.ValueKind, later.Kind) switch
            {
                (JsonValueKind.Object, Schema.Object) => FindInObject(value, own, later),
                (JsonValueKind.Object, Schema.Map) => FindInItems(value.EnumerateObject().Select(entry => entry.Value), own, later),
                (JsonValueKind.Array, Schema.List or Schema.Set) => FindInItems(value.EnumerateArray(), own, later),
                (_, Schema.Union) => later.Parts.Select(each => Find(value, PartOf(own, each.Name), each.Schema)).Max(),
                _ => null,
            };
        }

        private string? FindInItems(IEnumerable<JsonElement> items, Schema own, Schema later) =>
            items.Select(item => Find(item, PartOf(own, "item"), PartOf(later, "item"))).FirstOrDefault(member => member is not null);

        private string? FindInObject(JsonElement value, Schema own, Schema later)
        {
            if (MisreadWatch.SubtypeOf(value, later) is { } subtype)
            {
                if (MisreadWatch.SubtypeOf(value, own) is not { } ownSubtype)
                    return $"the subtype {value.GetProperty(later.Parts[^1].Name)}";
                own = ownSubtype;
                later = subtype;
            }

            foreach (var part in later.Parts)
            {
                if (part.Schema.Kind is Schema.Subtypes || !value.TryGetProperty(part.Name, out var member))
                    continue;
                var known = PartOf(own, part.Name);
                if (known is null && !IsDefault(part.Name, member) && !KeepsUnknownMembers(own))
                    return $"the member {part.Name}";
                if (Find(member, known, part.Schema) is { } inner)
                    return inner;
            }

            return null;
        }

        // The later release reads the same value without the member. So one that it does not fill yet holds nothing up.
        private bool IsDefault(string name, JsonElement member) =>
            _defaults.TryGetProperty(name, out var expected) && JsonElement.DeepEquals(member, expected);
    }
}
