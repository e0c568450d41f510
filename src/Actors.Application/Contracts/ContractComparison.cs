using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Actors.Hosting;

namespace Actors.Contracts;

/// <summary>Finds the changes by which a contract of this program would misread the JSON of a kept one. Each one names its fix.</summary>
internal sealed class ContractComparison
{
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
    private readonly List<Schema> _history;
    private readonly Conflicts _conflicts;
    private readonly ExampleComparison? _examples;
    private readonly HashSet<(Schema Kept, Schema Own, string Branch)> _compared = [];
    private readonly List<(ChangeSite Site, string Branch)> _lacked = [];
    private readonly List<(ChangeSite Site, string Branch)> _added = [];

    /// <summary>The subtypes and cases on the way to the present place.</summary>
    private string _branch = "";

    private ContractComparison(Contract own, List<SchemaPart> versions, bool isReader)
    {
        _isKey = own.IsKey;
        _isReader = isReader;
        _history = [.. versions.SelectMany(version => version.Schema.Within())];
        _conflicts = new Conflicts(own, _history);
        _examples = own.Reader is null || isReader ? null : new ExampleComparison(own.Reader, _conflicts, own.IsKey);
    }

    /// <param name="versions">Oldest first.</param>
    /// <param name="counted">The versions whose conflicts refuse the release.</param>
    /// <param name="isReader">True for a thin client. It may have a narrower number, and reads no examples.</param>
    public static List<string> Run(Contract own, List<SchemaPart> versions, List<SchemaPart> counted, bool isReader)
    {
        var comparison = new ContractComparison(own, versions, isReader);
        List<string> lines = [];
        foreach (var kept in versions)
        {
            comparison._conflicts.MayRunBeside = !isReader && kept == versions[^1];
            comparison.CompareVersion(kept, own);
            lines.AddRange(counted.Contains(kept) ? comparison._conflicts.Lines : []);
        }

        return lines;
    }

    private static bool Widens(string from, string to) => from == to || Wider.GetValueOrDefault(from, []).Any(next => Widens(next, to));

    private static string NameOf(Type type) => KeyedGroup.TextOf(type);

    private static string KindOf(SchemaPart part) => part.IsNullable ? $"{part.Schema.Kind}?" : part.Schema.Kind;

    private static string Listed(IEnumerable<SchemaPart> parts) => string.Join(", ", parts.Select(part => part.Name));

    private static ChangeSite SiteOf(SchemaPart part, Schema kept, Schema own) => new ChangeSite(own.Type!, part.Name).After(kept);

    private static IEnumerable<(SchemaPart Kept, SchemaPart Own)> Shared(Schema kept, Schema own) =>
        kept.Parts.Join(own.Parts, part => part.Name, part => part.Name, (a, b) => (a, b));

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
            return $"if it is only renamed, write [JsonStringEnumMemberName({name})] before {only?.Name ?? "its new name"}";
        if (own.Kind is Schema.Subtypes)
            return $"if it is only renamed, write [JsonDerivedType(typeof({only?.Schema.Type?.Name ?? "ItsType"}), {name})]";

        // On the parameter of a record, an attribute needs its target.
        var member = fitting[0].Property!.AttributeProvider as MemberInfo;
        var parameters = member?.DeclaringType!.GetConstructors().SelectMany(constructor => constructor.GetParameters()) ?? [];
        var target = member is PropertyInfo && parameters.Any(parameter => parameter.Name == member.Name) ? "property: " : "";
        var owner = member?.DeclaringType is { } declaring && declaring != own.Type ? $"{declaring.Name}." : "";
        var place = only is null ? $"the new name of {lacked.Name}" : $"{owner}{member?.Name ?? only.Name}";
        return $"if it is only renamed, write [{target}JsonPropertyName({name})] before {place}";
    }

    private void CompareVersion(SchemaPart kept, Contract own)
    {
        _conflicts.Lines.Clear();
        _compared.Clear();
        _lacked.Clear();
        _added.Clear();
        Compare(owner: null, kept, own.Root, own.Site.After(kept.Schema));

        // A member that has moved into another object is lost like a renamed one. But no value has two subtypes.
        foreach (var (lacked, branch) in _lacked)
        {
            var near = _added.Where(each => each.Branch.StartsWith(branch, StringComparison.Ordinal)
                || branch.StartsWith(each.Branch, StringComparison.Ordinal)).Select(each => each.Site).ToList();
            if (near.Find(added => added.Name == lacked.Name) is { } moved)
                _conflicts.AddLoss(lacked, $"{lacked.Name} has moved from {NameOf(lacked.Owner)} to {NameOf(moved.Owner)}", "move it back");
            else if (near.Count > 0 && !_isReader)
                _conflicts.AddLoss(lacked, $"the stored {lacked} is gone, and may have become {near[0]}", "if so, move it back");
        }
    }

    /// <returns>False when the kinds differ, here or in a collection.</returns>
    private bool Compare(Schema? owner, SchemaPart kept, SchemaPart own, ChangeSite site)
    {
        var isCompared = _isKey || (kept.Schema.IsCompared && own.Schema.IsCompared);
        if (!isCompared || _conflicts.IsGivenUp(site))
            return false;
        var change = $"{site} was stored as {KindOf(kept)}, and is {KindOf(own)} now";
        if (!Reads(own, kept))
        {
            _conflicts.AddLoss(site, change, $"let it be {KindOf(kept)} again, and give the new kind a new name");
            return false;
        }

        var hasSameKind = KindOf(kept) == KindOf(own);
        if (!hasSameKind)
            _conflicts.AddWidening(site, change);
        if (!CompareParts(kept, own, site) || !hasSameKind)
            return false;
        _examples?.CompareShared(owner, kept, own, site);
        return true;
    }

    private bool CompareParts(SchemaPart kept, SchemaPart own, ChangeSite site)
    {
        // A collection or tuple cannot have a mark, so it is compared for each member that has it.
        var isTuple = own.Schema.Type?.IsAssignableTo(typeof(ITuple)) is true && own.Schema.Kind is Schema.Object;
        var branch = own.Schema.Kind is Schema.Subtypes or Schema.Union ? "" : _branch;
        var place = own.Schema.Type is null || isTuple ? $"{branch} {site}" : branch;
        if (!_compared.Add((kept.Schema, own.Schema, place)))
            return true;
        switch (own.Schema.Kind)
        {
            case Schema.Enum:
                CompareNumbers(kept.Schema, own.Schema);
                break;
            case Schema.Union:
                CompareCases(kept.Schema, own.Schema);
                break;
            case Schema.Object when isTuple && Listed(kept.Schema.Parts) != Listed(own.Schema.Parts):
                _conflicts.AddLoss(site, $"{site} has a tuple with other elements now, and JSON knows only their places", "keep the tuple");
                return false;
            case Schema.Object when isTuple:
            case Schema.List or Schema.Set or Schema.Map:
                List<bool> results = [.. Shared(kept.Schema, own.Schema).Select(pair => Compare(own.Schema, pair.Kept, pair.Own, site))];
                return !results.Contains(false);
            case Schema.Object or Schema.Subtypes or Schema.TextEnum:
                CompareNames(kept, own.Schema);
                CompareShared(kept.Schema, own.Schema);
                break;
        }

        return true;
    }

    private bool Reads(SchemaPart own, SchemaPart kept)
    {
        if (_isReader)
            return Widens(kept.Schema.Kind, own.Schema.Kind) || Widens(own.Schema.Kind, kept.Schema.Kind);
        return Widens(kept.Schema.Kind, own.Schema.Kind) && (own.IsNullable || !kept.IsNullable);
    }

    private void CompareShared(Schema kept, Schema own)
    {
        foreach (var (keptPart, ownPart) in Shared(kept, own))
        {
            var site = SiteOf(ownPart, kept, own);
            var isTaken = own.Parts.Exists(part => part.Code == keptPart.Code) || kept.Parts.Exists(part => part.Code == ownPart.Code);
            if (keptPart.Example is not null && keptPart.Code != ownPart.Code && isTaken)
                _conflicts.AddLoss(site, $"{site} was stored for {keptPart.Code}, and is read as {ownPart.Code} now", "give it back");
            else if (own.Kind is Schema.Subtypes)
                CompareBranch(own, keptPart, ownPart, site);
            else
                Compare(own, keptPart, ownPart, site);
        }
    }

    private void CompareBranch(Schema owner, SchemaPart kept, SchemaPart own, ChangeSite site)
    {
        var outer = _branch;
        _branch += $"{own.Name}/";
        Compare(owner, kept, own, site);
        _branch = outer;
    }

    private void CompareCases(Schema kept, Schema own)
    {
        var type = NameOf(own.Type!);
        var cases = new UnionCases(kept, own, (ownCase, keptCase) => !keptCase.Schema.IsCompared || Reads(ownCase, keptCase));
        foreach (var stored in kept.Parts)
        {
            var site = SiteOf(stored, kept, own);
            if (cases.SuccessorOf(stored) is { } successor)
                CompareBranch(own, stored, successor, site);
            else if (!_isReader)
                _conflicts.AddLoss(site, $"{type} lacks the stored case {stored.Name}, so it cannot be read", $"keep {stored.Name}");
            if (cases.RivalOf(stored) is var (rival, member))
                _conflicts.AddLoss(site, $"JSON may read the case {stored.Name} of {type} as {rival}, by its new {member}", "rename that");
        }
    }

    private void CompareNumbers(Schema kept, Schema own)
    {
        var isFlags = own.Type!.IsDefined(typeof(FlagsAttribute));
        var hasNewNumbers = !isFlags && own.Parts.Select(NumberOf).Except(kept.Parts.Select(NumberOf)).Any();
        foreach (var value in kept.Parts)
        {
            var number = NumberOf(value);
            var namesake = own.Parts.Find(each => each.Name == value.Name);
            var successor = own.Parts.Find(each => NumberOf(each) == number && !Has(kept, each));
            var isCombination = isFlags && Int128.PopCount(number) > 1 && (namesake is null || (NumberOf(namesake) & number) == number);
            var isKept = successor is null && (namesake is null || NumberOf(namesake) == number);
            if (isCombination || isKept || (namesake is null && IsNewName(successor!)))
                continue;
            var change = $"{NameOf(own.Type!)}.{value.Name} was stored as {number}, which is {successor?.Name ?? "no value"} now";
            var fix = $"keep {value.Name} = {number}, and give each new value a number of its own";
            _conflicts.AddLoss(SiteOf(value, kept, own), change, fix);
        }

        // With a new number in the same release, the value may as well have been inserted before a renamed one.
        bool IsNewName(SchemaPart value) =>
            !kept.Parts.Exists(each => each.Name == value.Name) && (!hasNewNumbers || _history.Exists(other => Has(other, value)));

        static bool Has(Schema values, SchemaPart value) =>
            values.Parts.Exists(each => each.Name == value.Name && each.Schema.Kind == value.Schema.Kind);

        static Int128 NumberOf(SchemaPart value) => Int128.Parse(value.Schema.Kind, CultureInfo.InvariantCulture);
    }

    private void CompareNames(SchemaPart keptPart, Schema own)
    {
        var kept = keptPart.Schema;
        var type = NameOf(own.Type!);
        if (_isKey && own.Kind is Schema.Object && Listed(kept.Parts) != Listed(own.Parts))
        {
            var change = $"the key {type} had the members ({Listed(kept.Parts)}), and has ({Listed(own.Parts)})";
            _conflicts.AddLoss(new ChangeSite(own.Type!, type), change, fix: "");
            return;
        }

        foreach (var part in own.Parts.Where(IsNewlyRequired))
            _conflicts.AddLoss(SiteOf(part, kept, own), $"{type} requires {part.Name}, which stored values lack", "give it a default");

        var added = own.Parts.ExceptBy(kept.Parts.Select(part => part.Name), part => part.Name).Where(IsMember).ToList();
        var lacked = kept.Parts.ExceptBy(own.Parts.Select(part => part.Name), part => part.Name).ToList();
        lacked.ForEach(part => CompareLacked(part, own, SiteOf(part, kept, own), added));
        if (own.Kind is not Schema.Object)
            return;
        _added.AddRange(added.Select(part => (SiteOf(part, kept, own), _branch)));
        _examples?.CompareWhole(kept, own);
        var unknown = lacked.Select(part => part.Name).Concat(keptPart.Example?.Computed ?? []);
        foreach (var name in unknown.Except(added.Select(part => part.Name)))
            _examples?.CompareUnknown(own, name, new ChangeSite(own.Type!, name).After(kept));

        // A refused rename needs no second line for its new name.
        if (lacked.TrueForAll(part => _conflicts.IsGivenUp(SiteOf(part, kept, own))))
            added.ForEach(part => _examples?.CompareAdded(keptPart, own, part, SiteOf(part, kept, own)));

        // A class that was not abstract has stored its own values without a discriminator.
        bool IsNewlyRequired(SchemaPart part) =>
            part.IsRequired && !kept.Parts.Exists(other => other.Name == part.Name && (other.IsRequired || !MayBeLacking(other, part)));

        static bool MayBeLacking(SchemaPart stored, SchemaPart part) =>
            !IsMember(part) || (stored.Example ?? part.Example)?.MayBeLeftOut is true;
    }

    private void CompareLacked(SchemaPart lacked, Schema own, ChangeSite site, List<SchemaPart> added)
    {
        var type = NameOf(own.Type!);
        var lacks = $"{type} lacks the stored {lacked.Name}";
        if (!IsMember(lacked))
            _conflicts.AddLoss(site, $"{type} has lost its subtypes ({Listed(lacked.Schema.Parts)})", "keep each [JsonDerivedType]");
        else if (added.Count > 0)
            _conflicts.AddLoss(site, $"{lacks}, and has the new {Listed(added)}", RenameFix(own, lacked, added));
        else if (own.Kind is Schema.Object && _examples?.Ignores(own, lacked) is true)
            _conflicts.AddLoss(site, $"{type} still has {lacked.Code}, but JSON no longer reads it", "let JSON read it again");
        else if (own.Kind is Schema.Object)
            _lacked.Add((site, _branch));
        else if (!_isReader)
            _conflicts.AddLoss(site, $"{lacks}, so its values cannot be read", $"keep {lacked.Name}");
        if (lacked.IsRequired && IsMember(lacked) && added.Count == 0 && _conflicts.MayRunBeside)
            _conflicts.AddDoubt(site, $"{type} lacks {lacked.Name}, which old nodes require: first release it without 'required'");
    }
}
