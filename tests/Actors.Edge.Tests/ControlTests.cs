using System.Security.Cryptography;
using Actors.Edge.Control;
using Actors.Edge.Following;
using Actors.Edge.Settings;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Configuration;

namespace Actors.Edge.Tests;

/// <summary>The state machine of the control group, and an edge's copy of its state.</summary>
public sealed class ControlTests
{
    private readonly DirectGroup _group = new(new ControlMachine());

    private ControlClient Control => new(_group, TestNetwork.Settings);

    [Fact]
    public void A_host_name_belongs_to_one_distribution_and_is_no_origin()
    {
        using var network = new TestNetwork();

        Assert.Equal($"hosts has site.test, which belongs to distribution {network.Distribution.Id}: remove it there first", Refusal("hosts = SITE.test"));
        Assert.StartsWith("origin site.test is a host name of a distribution", Refusal("origin = \"http://site.test\""), StringComparison.Ordinal);
        Assert.Equal("old", network.Get("e1"));

        string Refusal(string settings) => Assert.Throws<OperationFailedException>(() => network.Change(control => CreateAsync(control, settings))).Message;
    }

    [Fact]
    public async Task A_distribution_of_the_configuration_stays_deleted()
    {
        var first = await CreateAsync(Control, "hosts = a.test", "shop");
        await Control.DeleteAsync("a.test");

        Assert.Null((await CreateAsync(Control, "hosts = a.test", "shop")).Distribution!.Current);
        Assert.NotEqual(first.Distribution!.Id, (await CreateAsync(Control, "hosts = a.test")).Distribution!.Id);
    }

    [Theory]
    [InlineData("news")]
    [InlineData("/a*b")]
    [InlineData("tag: ")]
    public Task A_wrong_target_is_refused(string target) => Assert.ThrowsAsync<ConfigurationException>(() => Control.InvalidateAsync("any", [target]));

    [Fact, Gate]
    public async Task News_of_many_pages_arrive_whole()
    {
        for (var i = 0; i < 300; i++)
            await Control.InvalidateAsync((await CreateAsync(Control, "")).Distribution!.Id, ["/a"]);

        Assert.Equal(Enumerable.Range(2, 599), (await Control.NewsAsync(1)).Changes.Select(change => (int)change.Revision));
        Assert.Equal(300, (await Control.NewsAsync(0)).Changes.Count);
    }

    [Fact]
    public async Task An_edge_that_lacks_forgotten_invalidations_gets_the_whole_state()
    {
        await CreateAsync(Control, "hosts = a.test");
        var state = EdgeState.Empty.With(await Control.NewsAsync(0));
        for (var i = 0; i < 101; i++)
            await Control.InvalidateAsync("a.test", ["/a"]);
        state = state.With(await Control.NewsAsync(1));
        Assert.Equal([0, 2], [state.NewsAfter(1).After, state.NewsAfter(2).After]);

        new TestContext(_group.Space, 0).Append(new Change((long)TimeSpan.FromDays(8).TotalMilliseconds, Key: new("K", "readers", null)));
        Assert.Equal((0, 3), ((await Control.NewsAsync(2)).After, (await Control.NewsAsync(3)).After));
    }

    [Fact]
    public async Task After_an_accepted_loss_an_edge_forgets_the_lost_changes_and_no_id_returns()
    {
        var kept = await CreateAsync(Control, "");
        var backup = _group.Space.Pairs.ToList();
        var lost = await CreateAsync(Control, "");
        var state = EdgeState.Empty.With(await Control.NewsAsync(0));
        _group.Space.Pairs.Clear();
        backup.ForEach(pair => _group.Space.Put(pair.Key, pair.Value));

        ((ILossAware)new ControlMachine()).OnAcceptedLoss(new TestContext(_group.Space, 0));
        var next = await CreateAsync(Control, "");

        Assert.NotEqual(lost.Distribution!.Id, next.Distribution!.Id);
        Assert.Equal([kept.Revision, next.Revision], state.With(await Control.NewsAsync(state.Revision)).Changes.Select(change => change.Revision));
    }

    [Fact]
    public async Task An_edge_follows_a_new_control_group_with_lower_revisions_as_soon_as_it_has_a_change()
    {
        var ahead = EdgeState.Empty with { History = 1_000, Revision = 1_000 };
        Assert.False(ahead.Accepts(await Control.NewsAsync(ahead.Revision)));

        await CreateAsync(Control, "");

        Assert.True(ahead.Accepts(await Control.NewsAsync(ahead.Revision)));
    }

    [Fact]
    public async Task After_a_restore_no_key_is_valid_until_it_is_confirmed_and_no_withdrawn_key_can_be_confirmed()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        foreach (var id in (string[])["kept", "earlier", "later"])
            await Control.AddKeyAsync(id, "readers", key.ExportSubjectPublicKeyInfoPem());
        await Control.WithdrawKeyAsync("earlier");

        new ControlMachine().OnClusterRestored(new TestContext(_group.Space, 0));
        Assert.Empty(await ValidAsync());
        await Control.WithdrawKeyAsync("later");
        await Control.ConfirmKeyAsync("kept");

        await Assert.ThrowsAsync<OperationFailedException>(() => Control.ConfirmKeyAsync("earlier"));
        await Assert.ThrowsAsync<OperationFailedException>(() => Control.ConfirmKeyAsync("later"));
        Assert.Equal(["kept"], await ValidAsync());

        async Task<IEnumerable<string>> ValidAsync() =>
            (await Control.NewsAsync(0)).Changes.Where(change => change.Key!.PublicKey is not null).Select(change => change.Key!.Id);
    }

    private static Task<Change> CreateAsync(ControlClient control, string settings, string name = "") => control.CreateAsync(SettingsDocument.Parse($"origin = \"http://first\"\n{settings}"), name);
}
