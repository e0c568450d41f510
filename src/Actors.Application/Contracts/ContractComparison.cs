using System.Reflection;
using Actors.Hosting;

namespace Actors.Contracts;

/// <summary>Finds the changes by which a contract of this program would misread the JSON of a kept one. Each one names its fix.</summary>
internal sealed class ContractComparison
{
    private const string KeyFix = "a key is found by its bytes, so keep its type, and move the items to a collection with a new name";

    /// <summary>Each kind, with the next kinds that read all its values exactly.</summary>
    private static readonly Dictionary<string, string[]> Wider = new()
    {
        [nameof(SByte)] = [nameof(Int16)],
        [nameof(Byte)] = [nameof(Int16), nameof(UInt16)],
        [nameof(Int16)] = [nameof(Int32), nameof(Single)],
        [nameof(UInt16)] = [nameof(Int32), nameof(UInt32), nameof(Single)],
        [nameof(Int32)] = [nameof(Int64), nameof(Double)],
        [nameof(UInt32)] = [nameof(Int64), nameof(UInt64), nameof(Double)],
        [nameof(Int64)] = [nameof(Int128), nameof(Decimal)],
        [nameof(UInt64)] = [nameof(Int128), nameof(UInt128), nameof(Decimal)],
        [nameof(Half)] = [nameof(Single)],
        [nameof(Single)] = [nameof(Double)],
        [Schema.Set] = [Schema.List],
    };

    private readonly bool _isKey;
    private readonly bool _isReader;
    private readonly HashSet<(Schema Kept, Schema Own)> _comparedSubtypes = [];
    private readonly List<string> _conflicts = [];
    private Scope _scope = new();

    private ContractComparison(bool isKey, bool isReader)
    {
        _isKey = isKey;
        _isReader = isReader;
    }

    /// <param name="isReader">True allows a narrower number too.</param>
    public static List<string> Conflicts(Contract own, SchemaPart kept, bool isReader = false)
    {
        var comparison = new ContractComparison(own.IsKey, isReader);
        comparison.CompareValue(kept, own.Root, own.Site.After(kept.Schema));
        return comparison._conflicts;
    }

    private static bool Widens(string from, string to) => from == to || Wider.GetValueOrDefault(from, []).Any(next => Widens(next, to));

    private static string NameOf(Type type) => KeyedGroup.TextOf(type);

    private static string KindOf(SchemaPart part) => part.IsNullable ? $"{part.Schema.Kind}?" : part.Schema.Kind;

    private static string Listed(IEnumerable<SchemaPart> parts) => string.Join(", ", parts.Select(part => part.Name));

    private static ChangeSite SiteOf(SchemaPart part, Schema kept, Schema own) => new ChangeSite(own.Type!, part.Name).After(kept);

    private static bool IsMember(SchemaPart part) => part.Schema.Kind is not Schema.Subtypes;

    /// <summary>It names the new part only when there is no choice, because a wrong guess would swap two members.</summary>
    private static string RenameFix(Schema own, SchemaPart lacked, List<SchemaPart> added)
    {
        var name = ChangeSite.Quoted(lacked.Name);
        var fitting = added.FindAll(part => Widens(lacked.Schema.Kind, part.Schema.Kind));
        var only = fitting is [var single] ? single : null;
        if (fitting.Count == 0)
            return $"keep {lacked.Name}";
        if (own.Kind is Schema.TextEnum)
            return $"if it is renamed, write [JsonStringEnumMemberName({name})] before {only?.Name ?? "its new name"}";
        if (own.Kind is Schema.Subtypes)
            return $"if it is renamed, write [JsonDerivedType(typeof({only?.Schema.Type?.Name ?? "ItsType"}), {name})]";

        // On the parameter of a record, an attribute needs its target.
        var member = fitting[0].Property!.AttributeProvider as MemberInfo;
        var parameters = member?.DeclaringType!.GetConstructors().SelectMany(constructor => constructor.GetParameters()) ?? [];
        var target = member is PropertyInfo && parameters.Any(parameter => parameter.Name == member.Name) ? "property: " : "";
        var owner = member?.DeclaringType is { } declaring && declaring != own.Type ? $"{declaring.Name}." : "";
        var place = only is null ? $"the new name of {lacked.Name}" : $"{owner}{member?.Name ?? only.Name}";
        return $"if it is renamed, write [{target}JsonPropertyName({name})] before {place}";
    }

    private void Refuse(ChangeSite site, string change, string fix)
    {
        if (_isKey)
            _conflicts.Add($"{change}: {KeyFix}");
        else if (!site.IsMeant)
            _conflicts.Add($"{change}: {fix}, or {site.Advice}");
    }

    // A member that has moved into another object, or out of it, is lost like a renamed one.
    private void CompareValue(SchemaPart kept, SchemaPart own, ChangeSite site)
    {
        var outer = _scope;
        _scope = new Scope();
        Compare(kept, own, site);
        foreach (var lacked in _scope.Lacked)
        {
            if (_scope.Added.Find(added => added.Name == lacked.Name) is { } moved)
                Refuse(lacked, $"{lacked.Name} has moved from {NameOf(lacked.Owner)} to {NameOf(moved.Owner)}", "move it back");
        }

        _scope = outer;
    }

    private void Compare(SchemaPart kept, SchemaPart own, ChangeSite site)
    {
        var isSkipped = site.IsMeant || !kept.Schema.IsCompared || !own.Schema.IsCompared;
        if (isSkipped && !_isKey)
            return;
        if (!Reads(own, kept))
        {
            var change = $"'{site.Name}' of {NameOf(site.Owner)} was stored as {KindOf(kept)}, and is {KindOf(own)} now";
            Refuse(site, change, $"let it be {KindOf(kept)} again, and give the new kind a new name");
            return;
        }

        var compared = own.Schema.Kind is Schema.Subtypes or Schema.Union ? _comparedSubtypes : _scope.Compared;
        if (!compared.Add((kept.Schema, own.Schema)))
            return;
        switch (own.Schema.Kind)
        {
            case Schema.Enum:
                CompareNumbers(kept.Schema, own.Schema);
                break;
            case Schema.Union:
                CompareCases(kept.Schema, own.Schema);
                break;
            case Schema.Object or Schema.Subtypes or Schema.TextEnum:
                CompareNames(kept.Schema, own.Schema);
                CompareShared(kept.Schema, own.Schema, part => SiteOf(part, kept.Schema, own.Schema));
                break;
            default:
                CompareShared(kept.Schema, own.Schema, _ => site);
                break;
        }
    }

    private bool Reads(SchemaPart own, SchemaPart kept)
    {
        if (_isReader)
            return Widens(kept.Schema.Kind, own.Schema.Kind) || Widens(own.Schema.Kind, kept.Schema.Kind);
        return Widens(kept.Schema.Kind, own.Schema.Kind) && (own.IsNullable || !kept.IsNullable);
    }

    private void CompareShared(Schema kept, Schema own, Func<SchemaPart, ChangeSite> siteOf)
    {
        foreach (var (keptPart, ownPart) in kept.Parts.Join(own.Parts, part => part.Name, part => part.Name, (a, b) => (a, b)))
        {
            if (own.Kind is Schema.Subtypes)
                CompareValue(keptPart, ownPart, siteOf(ownPart));
            else
                Compare(keptPart, ownPart, siteOf(ownPart));
        }
    }

    private void CompareCases(Schema kept, Schema own)
    {
        var type = NameOf(own.Type!);
        var cases = new UnionCases(kept, own, (ownCase, keptCase) => !keptCase.Schema.IsCompared || Reads(ownCase, keptCase));
        foreach (var stored in kept.Parts)
        {
            var site = SiteOf(stored, kept, own);
            if (cases.SuccessorOf(stored) is { } successor)
                CompareValue(stored, successor, site);
            else if (!_isReader)
                Refuse(site, $"{type} lacks the stored case {stored.Name}, so its values cannot be read", $"keep {stored.Name}");
            if (cases.RivalOf(stored) is var (rival, member))
                Refuse(site, $"JSON may read the case {stored.Name} of {type} as {rival}, which has {member} now", "rename that member");
        }
    }

    private void CompareNumbers(Schema kept, Schema own)
    {
        foreach (var value in kept.Parts)
        {
            var number = value.Schema.Kind;
            var hasMoved = own.Parts.Exists(each => each.Name == value.Name && each.Schema.Kind != number);
            var successor = own.Parts.Find(each => each.Schema.Kind == number && !HadNumber(each.Name, number));
            if (!hasMoved && successor is null)
                continue;
            var change = $"{NameOf(own.Type!)}.{value.Name} was stored as {number}, which is {successor?.Name ?? "no value"} now";
            Refuse(SiteOf(value, kept, own), change, $"keep {value.Name} = {number}, and give each new value a number of its own");
        }

        bool HadNumber(string name, string number) => kept.Parts.Exists(each => each.Name == name && each.Schema.Kind == number);
    }

    private void CompareNames(Schema kept, Schema own)
    {
        var type = NameOf(own.Type!);
        if (_isKey && own.Kind is Schema.Object && Listed(kept.Parts) != Listed(own.Parts))
        {
            _conflicts.Add($"the key {type} had the members ({Listed(kept.Parts)}), and has ({Listed(own.Parts)}): {KeyFix}");
            return;
        }

        foreach (var part in own.Parts.Where(IsNewlyRequired))
            Refuse(SiteOf(part, kept, own), $"{type} requires {part.Name}, which stored values lack", "let JSON read it without that");

        var added = own.Parts.ExceptBy(kept.Parts.Select(part => part.Name), part => part.Name).Where(IsMember).ToList();
        foreach (var lacked in kept.Parts.ExceptBy(own.Parts.Select(part => part.Name), part => part.Name))
        {
            var site = SiteOf(lacked, kept, own);
            if (!IsMember(lacked))
                Refuse(site, $"{type} has lost its subtypes ({Listed(lacked.Schema.Parts)})", "keep each [JsonDerivedType]");
            else if (added.Count > 0)
                Refuse(site, $"{type} lacks the stored {lacked.Name}, and has the new {Listed(added)}", RenameFix(own, lacked, added));
            else if (own.Kind is Schema.Object)
                _scope.Lacked.Add(site);
            else if (!_isReader)
                Refuse(site, $"{type} lacks the stored {lacked.Name}, so its values cannot be read", $"keep {lacked.Name}");
        }

        if (own.Kind is Schema.Object)
            _scope.Added.AddRange(added.Select(part => SiteOf(part, kept, own)));

        // A class that was not abstract has stored its own values without a discriminator.
        bool IsNewlyRequired(SchemaPart part) =>
            part.IsRequired && !kept.Parts.Exists(other => other.Name == part.Name && (other.IsRequired || IsMember(part)));
    }

    /// <summary>The objects in a whole value, or in one of its subtypes.</summary>
    private sealed class Scope
    {
        public HashSet<(Schema Kept, Schema Own)> Compared { get; } = [];

        public List<ChangeSite> Lacked { get; } = [];

        public List<ChangeSite> Added { get; } = [];
    }
}
