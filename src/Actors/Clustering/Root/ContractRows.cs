using Actors.Backups;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The contracts in the metadata group, one in each row. A forgotten one leaves an empty row.</summary>
internal static class ContractRows
{
    public const string Prefix = "contract/";

    private const string RestoredKey = "contracts-restored";

    /// <summary>The new contracts of most releases fit one command, so they are recorded all or not at all.</summary>
    private const int CommandBytes = GroupSettings.MaxCommandBytesLimit - 1024;

    private enum Field
    {
        Application = 1,
        Name = 2,
        Shape = 3,
        StoredIn = 4,
        NotCompared = 5,
        Defaults = 10,
    }

    /// <summary>Says that the contracts of the backup of <c>actors.restore-from</c> are recorded.</summary>
    public static RootRow Restored { get; } = new(RestoredKey, [1]);

    /// <summary>Oldest first.</summary>
    public static List<KeptContract> In(RootCopy copy) => [.. RowsIn(copy).OrderBy(row => row.Version).Select(row => Decode(row.Value))];

    /// <summary>The number of the last change among the contracts; 0 without any.</summary>
    public static long LastChangeIn(RootCopy copy) => RowsIn(copy).Select(row => row.Sequence).DefaultIfEmpty().Max();

    /// <summary>True while a new cluster may still get the contracts of a backup.</summary>
    public static bool MayBeRestored(RootCopy copy) => RestoreRecord.In(copy, RestoreRecord.First) is { } restore
        ? restore.Phase is not RestorePhase.Done && !copy.Has(Restored)
        : copy.Cluster == ClusterRecord.First;

    /// <summary>The rows for one command. Empty when the copy has all these contracts.</summary>
    public static List<RootRow> MissingIn(RootCopy copy, IEnumerable<KeptContract> contracts) =>
        RootRow.Batch(contracts.Where(contract => !IsKept(copy, contract)).Select(RowOf), CommandBytes);

    public static RootRow TombstoneOf(KeptContract contract) => new(KeyOf(contract), []);

    private static bool IsKept(RootCopy copy, KeptContract contract) => copy.Rows.GetValueOrDefault(KeyOf(contract)) is { Value: [_, ..] };

    private static IEnumerable<RootRow> RowsIn(RootCopy copy) =>
        copy.Rows.Values.Where(row => row.Value.Length > 0 && row.Key.StartsWith(Prefix, StringComparison.Ordinal));

    private static string KeyOf(KeptContract contract) => $"{Prefix}{contract.Application}/{contract.Name}/{contract.Version}";

    private static RootRow RowOf(KeptContract contract) => new(KeyOf(contract), FieldWriter.Encode(fields =>
    {
        fields.Text((int)Field.Application, contract.Application);
        fields.Text((int)Field.Name, contract.Name);
        fields.Text((int)Field.Shape, contract.Shape);
        fields.Int64((int)Field.StoredIn, (int)contract.StoredIn);
        fields.Text((int)Field.NotCompared, contract.NotCompared);
        fields.Text((int)Field.Defaults, contract.Defaults ?? "");
    }));

    private static KeptContract Decode(byte[] bytes)
    {
        var contract = new KeptContract(Application: "", Name: "", Shape: "");
        for (var field = new FieldReader(bytes); field.Next();)
        {
            contract = (Field)field.Number switch
            {
                Field.Application => contract with { Application = field.Text() },
                Field.Name => contract with { Name = field.Text() },
                Field.Shape => contract with { Shape = field.Text() },
                Field.StoredIn => contract with { StoredIn = (StoredIn)field.Int64() },
                Field.NotCompared => contract with { NotCompared = field.Text() },
                Field.Defaults => contract with { Defaults = field.Text() is [_, ..] json ? json : null },
                _ => contract,
            };
        }

        return contract;
    }
}
