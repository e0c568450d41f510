using Actors.Clustering;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using static Actors.Testing.StoredBytes;

namespace Actors.Tests.Api;

/// <summary>The bytes in which the cluster keeps what the program of a node has and lacks.</summary>
[Trait("Part", "checks")]
public sealed class StoredProgramRecordsTests
{
    [Fact]
    public void The_records_of_a_program_are_the_approved_ones()
    {
        var run = new NodeCard(new NodeId("n1"), new Incarnation(2), 3, "a");
        RootRow[] rows = [new Absence("orders", IsKeyspace: true, run, 4).ToRow(), ProjectionRoster.RowOf(run, ["totals"])];

        Require("StoredProgramRecords", [.. rows.Select(row => Line(row.Key, row.Value))]);
    }

    [Fact, Gate]
    public async Task The_deletion_of_a_projection_waits_for_its_level()
    {
        var group = new AppliedGroup(new ProjectionControl());
        var control = new TypedGroup<ControlRequest, ControlReply>(group);
        await control.SubmitAsync(new ControlRequest.Beat("totals", "n1", new("all", 1), []));

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => control.SubmitAsync(new ControlRequest.Delete("totals")));
        Assert.Contains("upgrade all nodes", refusal.Message);
        group.RaiseLevel(GroupLevel.First);
        await control.SubmitAsync(new ControlRequest.Delete("totals"));
        Assert.Empty((await control.QueryAsync(new ControlRequest.ListNames())).Names!);
    }
}
