using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Hosting;

namespace Actors.Contracts;

/// <summary>Lets this program's serializer read the examples of kept versions, oldest first, and compares their meanings.</summary>
internal sealed class ExampleComparison(ExampleReader reader, Conflicts conflicts, bool isKey)
{
    /// <summary>The members that some stored values lack.</summary>
    private readonly HashSet<(Type Owner, string Name)> _lacking = [];

    /// <summary>For a part with the same kind in both versions.</summary>
    /// <param name="owner">Null for the whole value.</param>
    public void CompareShared(Schema? owner, SchemaPart kept, SchemaPart own, ChangeSite site)
    {
        if (owner is null or { Kind: Schema.Union } || own.Property is not null)
            CompareValues(owner, kept, own, site);
        if (kept.Example is not { } before || own.Example is not { } now)
            return;
        if (before.Form != now.Form || (isKey && before.MayBeLeftOut != now.MayBeLeftOut))
            conflicts.AddLoss(site, $"{site} is written in another way ({before.Form ?? now.Form ?? "left out"})", "write it as before");
        if (DepthOf(now) < DepthOf(before))
            conflicts.AddLoss(site, $"{site} was stored with a MaxDepth of {DepthOf(before)}", "keep that limit");
        if (FindShifted(before.Tuple ?? [], now.Tuple ?? []) is { } element)
            conflicts.AddLoss(site, $"{site} has the tuple element {element} in another place, and JSON knows only places", "move it back");
        if (conflicts.MayRunBeside && before.RefusesUnknown && now.Computed?.Except(before.Computed ?? []).FirstOrDefault() is { } written)
            conflicts.AddDoubt(site, $"{site} writes the computed {written}, which old nodes refuse as unknown: give it [JsonIgnore]");
        if (before.MayBeLeftOut)
            RequireOptional(owner!, own, site);
        if (now.Values?.Count > before.Values?.Count || (kept.IsRequired && now.MayBeLeftOut))
            conflicts.AddWidening(site, $"{site} takes more values now, such as null");
        var isChanged = !before.DefaultVaries && (now.DefaultVaries || !JsonNode.DeepEquals(before.Default, now.Default));
        if (isChanged && (before.MayBeLeftOut || now.MayBeLeftOut || _lacking.Contains((site.Owner, site.Name))))
            conflicts.AddDoubt(site, $"{site} has another default, which stored values without it would get: keep the former default");
    }

    public void CompareAdded(SchemaPart kept, Schema owner, SchemaPart added, ChangeSite site)
    {
        _lacking.Add((site.Owner, site.Name));
        if (!RequireOptional(owner, added, site))
            return;
        if (kept.Example?.Computed?.Contains(added.Name) is true)
            conflicts.AddDoubt(site, $"{site} would read what was stored for a computed member: give it another name");
        else if (conflicts.MayRunBeside && ExampleRecorder.WhyNoDefault(added.Property!, reader.ReadWithout(owner, added)) is { } why)
            conflicts.AddDoubt(site, $"stored values lack {site}, and {why}");
        if (conflicts.MayRunBeside && kept.Example?.RefusesUnknown is true)
            conflicts.AddDoubt(site, $"{site} is new, and old nodes refuse unknown members: first release a type that skips them");
    }

    /// <summary>For a stored member that this program does not read.</summary>
    public void CompareUnknown(Schema owner, string name, ChangeSite site)
    {
        if (reader.ReadObject(owner, json => json[name] = null) is { Failure: JsonException })
            conflicts.AddLoss(site, $"{site} is stored, and the type refuses unknown members", "let it skip them");
    }

    /// <summary>True when the class still has a member that JSON has stored, and no longer reads.</summary>
    public bool Ignores(Schema own, SchemaPart lacked)
    {
        const BindingFlags any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        return reader.Shapes.Of(own.Type!).Contract.Properties.Any(member => member.Name == lacked.Name)
            || own.Type!.GetMember(lacked.Code, MemberTypes.Property | MemberTypes.Field, any).Length > 0;
    }

    /// <summary>Finds a constructor that has begun to refuse all examples of its class.</summary>
    public void CompareWhole(Schema kept, Schema own)
    {
        if (!kept.Parts.Exists(part => part.Example?.Values?.Count > 0) || reader.WholeOf(own) is not null)
            return;
        var site = new ChangeSite(own.Type!, own.Type!.Name).After(kept);
        conflicts.AddDoubt(site, $"{site.Name} throws for values that it has read before: check values where you store them");
    }

    private static int DepthOf(Example example) => example.MaxDepth == 0 ? 64 : example.MaxDepth;

    private static string? FindShifted(string?[] before, string?[] now) =>
        before.Where((name, place) => name is not null && now.Contains(name) && now.ElementAtOrDefault(place) != name).FirstOrDefault();

    private bool RequireOptional(Schema owner, SchemaPart member, ChangeSite site)
    {
        var isRequired = member.IsRequired || reader.ReadWithout(owner, member)?.Failure is not null;
        if (isRequired)
            conflicts.AddLoss(site, $"{KeyedGroup.TextOf(site.Owner)} requires {site.Name}, which stored values lack", "give it a default");
        return !isRequired;
    }

    private void CompareValues(Schema? owner, SchemaPart kept, SchemaPart own, ChangeSite site)
    {
        foreach (var value in (IEnumerable<JsonNode?>?)kept.Example?.Values ?? ExampleValues.Of(kept, withNulls: false))
        {
            // The application's code may refuse or change a null, and a value that no earlier release has been seen to keep.
            var text = ExampleValues.TextOf(value);
            var wasKept = kept.Example is not null && !text.Contains("null", StringComparison.Ordinal);
            var reading = reader.Read(owner, own, value);
            var isUnreadable = reading?.Failure is JsonException || (wasKept && reading?.Failure is not null);
            var isChanged = reading is { Failure: null, Json: null } && (wasKept || value is JsonArray { Count: 0 });
            if (!isUnreadable && !isChanged)
                continue;
            conflicts.AddLoss(site, $"{site} would {(isChanged ? "change" : "not read")} a stored {text}", "let it read that as before");
            return;
        }
    }
}
