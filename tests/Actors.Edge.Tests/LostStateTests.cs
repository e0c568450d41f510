using System.Security.Cryptography;
using Actors.Edge.Control;
using Actors.Edge.Settings;
using Actors.Replication.Operations;

namespace Actors.Edge.Tests;

/// <summary>Which states of the control group wait for a restore, and which ones a restore may replace.</summary>
public sealed class LostStateTests
{
    private readonly ControlMachine _machine = new();
    private readonly DirectGroup _group = new(new ControlMachine());

    public LostStateTests() => _group.Space.Level = LostState.Level;

    private ControlClient Control => new(_group, TestNetwork.Settings);

    private TestContext Context => new(_group.Space, 0);

    private bool HasData => _group.Space.Pairs.Keys.Any(key => _machine.IsData(key, _group.Space));

    [Theory]
    [InlineData("create")]
    [InlineData("set")]
    [InlineData("delete")]
    [InlineData("key")]
    public async Task A_restore_may_replace_the_mark_and_configured_distributions_but_not_the_work_of_an_operator(string work)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _machine.OnAcceptedLoss(Context);
        Assert.False(HasData);
        await Control.BeginEmptyAsync();
        await Control.CreateAsync(SettingsDocument.Parse("origin = \"http://first\", hosts = a.test, budget = 1 GB"), "shop");
        await Control.InvalidateAsync("a.test", ["/*"]);
        await Control.DrawAsync("http://first", new Draw(0, 1, 1, 1, default, 0, 0));
        Assert.False(HasData);

        await (work switch
        {
            "create" => Control.CreateAsync(SettingsDocument.Parse("origin = \"http://second\"")),
            "set" => Control.SetAsync("a.test", same => same, []),
            "delete" => Control.DeleteAsync("a.test"),
            _ => Control.AddKeyAsync("k", "readers", key.ExportSubjectPublicKeyInfoPem()),
        });

        Assert.True(HasData);
    }

    [Fact]
    public async Task Below_its_level_the_group_refuses_queries_but_applies_entries_as_an_older_member_does()
    {
        _group.Space.Level = CertificateLedger.Level;
        _machine.OnAcceptedLoss(Context);

        Assert.True(HasData);
        await Assert.ThrowsAsync<OperationFailedException>(() => Control.NewsAsync(0));
        await Assert.ThrowsAsync<OperationFailedException>(Control.BeginEmptyAsync);
        await Control.CreateAsync(SettingsDocument.Parse("origin = \"http://first\""));
        Assert.Single((await Control.NewsAsync(0)).Changes);
    }

    [Fact]
    public async Task A_backup_that_was_made_during_the_wait_does_not_end_it()
    {
        _machine.OnAcceptedLoss(Context);

        _machine.OnRestored(Context);

        await Assert.ThrowsAsync<OperationFailedException>(() => Control.NewsAsync(0));
    }

    [Fact]
    public async Task A_backup_of_a_network_without_settings_ends_the_wait()
    {
        _machine.OnRestored(Context);

        Assert.Empty((await Control.NewsAsync(0)).Changes);
    }
}
