using System.Diagnostics;
using System.Reflection;
using Actors.Hosting;
using Actors.Wire;
using Akka.Configuration;
using Xunit.Abstractions;
using static Actors.Wire.AkkaInternals;

namespace Actors.Application.Tests.NewAkka;

/// <summary>Runs the check on copies of Akka whose internals have really changed.</summary>
public sealed class RenamedAkkaTests(ITestOutputHelper output) : IDisposable
{
    private const string Override = "Actors:AllowUnsafeAkka=True";

    private static readonly FieldInfo[] UseFields =
        [.. typeof(AkkaInternals).GetNestedTypes().SelectMany(job => job.GetFields()).Where(field => field.FieldType == typeof(AkkaUse))];

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-akka-").FullName;

    private static IEnumerable<AkkaUse> Uses => UseFields.Select(each => (AkkaUse)each.GetValue(null)!);

    private string DataFolder => Path.Combine(_folder, "n0");

    [Fact]
    public void This_Akka_has_each_internal() => Assert.Empty(Uses.Where(use => !use.IsComplete).Select(use => use.Lack));

    [Fact, Gate]
    public void Each_renamed_internal_is_named_and_only_one_for_safety_is_refused()
    {
        foreach (var (field, use) in UseFields.Zip(Uses))
        {
            foreach (var member in OfAkka(use))
            {
                var (line, refusal) = new RenamedAkka(member).WithLibrary(library => Check(library, field));

                output.WriteLine($"{use.Gain}: {line}");
                Assert.Contains($"lacks {member.Name}", line);
                Assert.Equal(use.Gain is AkkaGain.Safety, refusal is not null);
            }
        }
    }

    [Fact]
    public void A_member_of_another_type_counts_as_missing()
    {
        var use = new AkkaUse(AkkaGain.Safety, "it is unsafe");

        use.Field<string>(MailboxAccess.Queue!.DeclaringType, MailboxAccess.Queue.Name);
        use.WrittenField<object>(LateDeallocations.Coordinator!.DeclaringType, "_coordinator");
        use.Property<string>(Joins.JoinTo, "Address");

        Assert.Equal("Mailbox.<MessageQueue>k__BackingField and ShardRegion._coordinator and JoinTo.Address, so it is unsafe", use.Lack);
    }

    [Fact, Gate]
    public async Task A_node_with_entities_checks_all_but_the_internals_of_TLS_and_of_the_simulator()
    {
        await using var cluster = new MixedCluster();
        var node = await cluster.StartNodeAsync(DiaryApp.Declare);

        var others = Uses.Except(HostParts.Of(node.System).Plan.AkkaUses);

        AkkaUse[] atTheirOwnStart =
            [RegionPlugins.ForStandby, HandshakeErrors.Use, HandshakeShutdowns.Use, CertificateSources.Use, SimulatedRuns.Use];
        Assert.Equal(atTheirOwnStart, others);
    }

    [Fact]
    public async Task A_wrong_value_of_the_override_is_refused()
    {
        string[] settings = [.. DiaryApp.NodeSettings(0, Ports.Free(1), _folder), "Actors:AllowUnsafeAkka=maybe"];
        await using var app = new DiaryApp("Production", settings, builder => builder.AddActors("diary", _ => { }));

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync);

        Assert.StartsWith("actors.allow-unsafe-akka = maybe is not a switch: write on or off", refusal.Message);
    }

    [SkippableFact, Gate]
    public async Task Without_a_member_for_safety_a_process_is_refused_before_it_opens_its_folder()
    {
        var lines = await RunOnAsync(Without("ShardRegion._coordinator"));

        Assert.Equal(
            $"refused: {VersionNames.OfAkka} lacks ShardRegion._coordinator, so an entity may run twice after a hand-off: update Actors, "
                + $"or use a tested Akka ({TestedVersions}), or accept the risk with actors.allow-unsafe-akka = on",
            Assert.Single(lines));
        Assert.False(Directory.Exists(DataFolder));
    }

    [SkippableFact, Gate]
    public async Task An_application_that_does_not_catch_this_refusal_ends_with_one_line_and_exit_code_1()
    {
        Needs.Unix("for symbolic links");
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "program")).FullName;
        var program = Without("ShardRegion._coordinator").CopyProgramTo(folder);

        var (exitCode, _, error) = await CarelessProgram.EndOfAsync(program, _folder, DiaryApp.NodeSettings(0, Ports.Free(1), _folder));

        Assert.Equal(1, exitCode);
        Assert.StartsWith($"{VersionNames.OfAkka} lacks ShardRegion._coordinator", Assert.Single(error.Split('\n')));
    }

    [LongTheory]
    [InlineData("ShardRegion._coordinator", Override)]
    [InlineData("Remoting._endpointManager")]
    public async Task With_the_override_or_without_a_member_for_speed_a_process_serves_degraded(string member, params string[] settings)
    {
        var lines = await RunOnAsync(Without(member), settings);

        var trouble = $"{VersionNames.OfAkka} lacks {member}, so ";
        Assert.Collection(
            lines,
            line => Assert.Equal("stored: hello!", line),
            line => Assert.StartsWith($"Degraded: {trouble}", line),
            line => Assert.StartsWith($"logged: {trouble}", line));
    }

    [LongFact]
    public async Task A_process_without_entities_needs_no_member_that_only_guards_them()
    {
        var lines = await RunOnAsync(Without("Eventsourced._internalStash"), RenamedAkkaNode.WithoutEntities);

        Assert.Equal("Healthy:", Assert.Single(lines));
    }

    [LongFact]
    public async Task With_the_override_a_process_serves_without_any_field_or_property()
    {
        var members = Uses.SelectMany(OfAkka).Where(member => member.Found is FieldInfo or PropertyInfo);

        var lines = await RunOnAsync(new RenamedAkka(members), Override);

        Assert.Equal("stored: hello!", lines[0]);
        Assert.StartsWith("Degraded: ", lines[1]);
        Assert.All(lines[2..], line => Assert.StartsWith($"logged: {VersionNames.OfAkka} lacks ", line));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // The others are members of .NET.
    private static IEnumerable<(string Name, object? Found)> OfAkka(AkkaUse use) =>
        use.Members.Where(member => (member.Found as MemberInfo)?.Module != typeof(object).Module);

    private static RenamedAkka Without(string name) => new(Uses.SelectMany(OfAkka).First(member => member.Name == name));

    private static (string Line, Exception? Refusal) Check(Module library, FieldInfo use)
    {
        var field = library.ResolveField(use.MetadataToken)!;
        var uses = Array.CreateInstance(field.FieldType, 1);
        uses.SetValue(field.GetValue(null), 0);
        var check = library.ResolveType(typeof(AkkaCheck).MetadataToken);
        var require = check.GetMethod(nameof(AkkaCheck.RequireSafety))!;
        var noSettings = require.GetParameters()[0].ParameterType.GetField(nameof(Config.Empty))!.GetValue(null);

        var refusal = Record.Exception(() => require.Invoke(null, [noSettings, uses]))?.InnerException;

        Assert.True(refusal?.GetType().Name is null or nameof(ConfigurationException), $"{refusal}");
        return (refusal?.Message ?? (string)check.GetMethod(nameof(AkkaCheck.LineOf))!.Invoke(null, [uses])!, refusal);
    }

    private async Task<string[]> RunOnAsync(RenamedAkka akka, params string[] settings)
    {
        Needs.Unix("for symbolic links");
        var program = akka.CopyProgramTo(Directory.CreateDirectory(Path.Combine(_folder, "program")).FullName);
        string[] arguments = ["exec", program, RenamedAkkaNode.Command, .. DiaryApp.NodeSettings(0, Ports.Free(1), _folder), .. settings];
        using var node = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardOutput = true })!;
        using var limit = new CancellationTokenSource(3 * DiaryApp.Patience);
        using var kill = limit.Token.Register(node.Kill);

        var printed = await node.StandardOutput.ReadToEndAsync();

        output.WriteLine(printed);
        return printed.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }
}
