namespace Actors.Cluster.Tests;

/// <summary><c>actors remove</c> and <c>actors join</c>, while clients at every node go on.</summary>
public class MembersTests(ITestOutputHelper output)
{
    [LongFact]
    public Task A_node_is_removed_and_joins_again_the_primary_too() => Workload.RunAsync(output, async (cluster, work) =>
    {
        foreach (var isPrimary in (bool[])[false, true])
        {
            var primary = await cluster.WholeAsync();
            var node = isPrimary ? primary : cluster.Nodes.First(n => n != primary);
            var others = cluster.Nodes.Where(n => n != node).ToArray();
            await RemoveAsync(cluster, node, others[0]);
            await work.ProgressAsync();     // the clients at the removed node are served too
            await others[0].CommandAsync("remove", others[1].Name).FailsAsync(1, "of at least 2 members (min-in-view)");
            await JoinAsync(cluster, node, others[0]);
            await others[0].CommandAsync("join", node.Name).FailsAsync(1, $"{node} is a member of group 'default' already");
            await others[0].CommandAsync("join", "n9").FailsAsync(1, "n9 is not one of actors.nodes: n1, n2, n3");
        }
    });

    [LongFact]
    public Task A_node_can_replace_a_founder_of_the_group() => ReplaceAsync(links: 0);

    [LongFact]
    public Task A_node_can_replace_the_head_of_a_chain() => ReplaceAsync(links: 4);

    [LongTheory]
    [InlineData(0)]
    [InlineData(5)]
    public Task A_second_process_with_the_same_node_name_cannot_join(int links) => Workload.RunAsync(
        output,
        async (cluster, work) =>
        {
            var primary = await cluster.WholeAsync();
            var node = cluster.Nodes.First(n => n != primary);
            using var second = cluster.SecondOf(node);
            second.Start();
            await second.LoggedAsync($"actors.node = {node}: a node with this name runs at");
            Assert.Equal(2, await second.EndAsync(TimeSpan.FromMinutes(1)));
            await work.ProgressAsync();
            Assert.DoesNotContain("taken in as", second.Log, StringComparison.Ordinal);
            Assert.Equal(node.Pid, (await primary.Http.StatusAsync())!.Nodes.Single(n => n.Name == node.Name).Pid);
            await cluster.WholeAsync();
        },
        links: links);

    private Task ReplaceAsync(int links) => Workload.RunAsync(
        output,
        async (cluster, work) =>
        {
            var first = await cluster.WholeAsync();
            var spare = cluster.Nodes[^1];
            Assert.Equal(200, (await spare.Http.GetAsync("counter")).Status);
            await JoinAsync(cluster, spare, spare);
            await RemoveAsync(cluster, first, spare);
            await work.ProgressAsync();

            first.Kill();
            first.Start();
            await cluster.WholeAsync();     // the node runs again, but stays outside the group
            await work.ProgressAsync();
            Assert.DoesNotContain(first.Name, await MembersAsync(spare));
            Assert.Contains(spare.Name, await MembersAsync(first));
        },
        links: links,
        spares: 1);

    private static async Task JoinAsync(RealCluster cluster, RealNode node, RealNode at)
    {
        await at.CommandAsync("join", node.Name).SucceedsAsync($"{node} is a member of the group now");
        cluster.Outside--;
        await cluster.WholeAsync();
    }

    private static async Task RemoveAsync(RealCluster cluster, RealNode node, RealNode at)
    {
        await at.CommandAsync("remove", node.Name).SucceedsAsync($"{node} does not belong to the group any more");
        cluster.Outside++;
        await cluster.WholeAsync();
    }

    private static async Task<IEnumerable<string>> MembersAsync(RealNode at) => (await at.Http.StatusAsync())!.Default.Members.Select(member => member.Node);
}
