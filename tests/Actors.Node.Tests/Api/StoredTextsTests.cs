using System.Reflection;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Tests.Api;

/// <summary>The texts that are in replicated state or in backups, and that code compares.</summary>
[Trait("Part", "checks")]
public sealed class StoredTextsTests
{
    private static readonly string[] Packages = ["Actors", "Actors.Edge", "Actors.Hosting", "Actors.Application"];

    private static IEnumerable<Type> Types => Packages.SelectMany(package => Assembly.Load(package).GetTypes());

    [Fact]
    public void The_stored_refusals_are_the_approved_ones()
    {
        var refusals = Types.SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
            .Where(field => field.FieldType == typeof(StoredRefusal))
            .Select(field => (StoredRefusal)field.GetValue(null)!)
            .Select(refusal => $"{refusal.Position}: \"{refusal.Text}\"");

        Approved.Require("StoredRefusals", refusals.Order(StringComparer.Ordinal), "Released nodes store and send these texts.");
    }

    [Fact]
    public void The_state_machines_of_the_packages_have_the_approved_names()
    {
        var machines = Types.Where(type => type.IsDefined(typeof(StateMachineNameAttribute))).ToList();
        var names = machines.ConvertAll(type => MachineNames.Of(type).Name);

        Approved.Require("StateMachineNames", names.Order(StringComparer.Ordinal), "Backups have these names.");
        Assert.Equal(names, machines.Select(type => type.FullName));        // groups below GroupLevel.DeclaredNames go by the class
    }

    [Theory]
    [InlineData("n1 is gone", "Whole Start End Anywhere")]
    [InlineData("n1 is gone: wait", "Start Anywhere")]
    [InlineData("group 'a': n1 is gone", "End Anywhere")]
    [InlineData("group 'a': n1 is gone: wait", "Anywhere")]
    [InlineData("n2 is gone", "")]
    public void A_refusal_matches_only_at_its_position(string error, string positions)
    {
        var matching = Enum.GetValues<TextPosition>().Where(at => new StoredRefusal("{0} is gone", at).With("n1").Matches(error));

        Assert.Equal(positions, string.Join(' ', matching));
    }
}
