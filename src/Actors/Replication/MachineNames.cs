using System.Reflection;
using System.Text.RegularExpressions;

namespace Actors.Replication;

/// <summary>All names of a state machine. See <see cref="StateMachineNameAttribute"/>.</summary>
/// <param name="Name">The name for new backups.</param>
/// <param name="Aliases">The other names that fit.</param>
internal sealed record MachineNames(string Name, IReadOnlyList<string> Aliases)
{
    public const string KeyValue = "Actors.Replication.KeyValue.KeyValueMachine";
    public const string Journal = "Actors.Persistence.JournalMachine";
    public const string Leases = "Actors.Persistence.LeaseMachine";

    // The full name of a generic class has these parts for each type argument.
    private static readonly Regex AssemblyVersion = new(@", (Version|Culture|PublicKeyToken)=[^,\]]*");

    public IEnumerable<string> All => Aliases.Prepend(Name);

    /// <summary>The class of a state machine. For a shard, it is that of the keyspace's state machine.</summary>
    public static Type TypeOf(IStateMachine machine) => (machine is IShardMachine shard ? shard.Inner : machine).GetType();

    public static bool IsOfLibrary(IStateMachine machine) => TypeOf(machine).Assembly.GetName().Name is "Actors" or "Actors.Application";

    public static MachineNames Of(IStateMachine machine) => Of(TypeOf(machine));

    public static MachineNames Of(Type type) => type.GetCustomAttribute<StateMachineNameAttribute>() is { } declared
        ? new(declared.Name, [.. declared.FormerNames, type.FullName!])
        : new(type.FullName!, []);

    public static string WithoutVersions(string name) => AssemblyVersion.Replace(name, "");

    /// <summary>What a refusal advises when a backup has a name that does not fit.</summary>
    public static string RenameAdvice(string saved) =>
        $"if the class was renamed, declare its old name, as in [StateMachineName(\"{WithoutVersions(saved)}\")]";

    /// <summary>True when a backup with this name fits.</summary>
    public bool Accepts(string saved) => All.Select(WithoutVersions).Contains(WithoutVersions(saved));
}
