namespace Actors.Contracts;

/// <summary>The changes of one contract that no <see cref="ContractChangeAttribute"/> excuses, each with its fixes.</summary>
/// <param name="history">All schemas in the kept versions.</param>
internal sealed class Conflicts(Contract own, List<Schema> history)
{
    private const string KeyFix = "a key is found by its bytes, so keep its type, and move the items to a collection with a new name";

    public List<string> Lines { get; } = [];

    /// <summary>True for the last kept version, unless this is a thin client. Its nodes may run beside this release.</summary>
    public bool MayRunBeside { get; set; }

    /// <summary>A mark that a kept version has counts too, because 0.5.0 had no other way to give data up.</summary>
    public bool IsGivenUp(ChangeSite site) =>
        !own.IsKey && site.IsMeant && (site.GivesUp || history.Exists(kept => !site.After(kept).IsMeant));

    /// <summary>Stored data would be lost, misread or unreadable.</summary>
    public void AddLoss(ChangeSite site, string change, string fix)
    {
        var upgrade = own.Name.Contains('/') ? "" : "keep the old type, and add an Upgrade to a type with a new [Name]; or ";
        if (own.IsKey)
            Lines.Add($"{change}: {KeyFix}");
        else if (!IsGivenUp(site))
            Lines.Add($"{change}: {upgrade}{fix}; or {site.AdviceToGiveUp}");
    }

    /// <summary>No stored value is lost, but only the author knows whether the change is right.</summary>
    public void AddDoubt(ChangeSite site, string change)
    {
        if (!site.IsMeant)
            Lines.Add($"{change}, or {site.Advice} if the change is meant");
    }

    /// <summary>This release reads all stored values, but the last one could not read all new ones.</summary>
    public void AddWidening(ChangeSite site, string change)
    {
        if (MayRunBeside && !site.IsMeant)
        {
            Lines.Add($"{change}, so old nodes could not read all new values: take two releases. In the first, {site.Advice}, "
                + "and store only values of the old kind. In the second, store the wider ones");
        }
    }
}
