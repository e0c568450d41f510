using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using Actors.Hosting;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Event;
using Akka.Hosting;
using Akka.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Actors.Application.Tests.Composition;

/// <summary>Starts a host, and describes it as Akka and the application see it.</summary>
internal sealed class StartRecord
{
    private const BindingFlags Hidden = BindingFlags.NonPublic | BindingFlags.Instance;

    /// <summary>The settings of each reference.conf, by the name of its resource.</summary>
    private static readonly Dictionary<string, Dictionary<string, string>> References = (
        from name in (string[])
        [
            "Akka", "Akka.Remote", "Akka.Cluster", "Akka.Cluster.Tools", "Akka.Cluster.Sharding", "Akka.DistributedData",
            "Akka.Persistence", "Akka.Persistence.Query", "Akka.Persistence.Sql", "Akka.Streams", "Actors", "Actors.Application",
        ]
        let assembly = Assembly.Load(name)
        from resource in assembly.GetManifestResourceNames()
        where resource.EndsWith(".conf", StringComparison.Ordinal)
        select (resource, SettingsOf(ConfigurationFactory.FromResource(resource, assembly)))).ToDictionary();

    private readonly List<string> _start = [];

    /// <summary>Adds two callbacks of the application, which note what has started before them.</summary>
    public AkkaConfigurationBuilder Mark(AkkaConfigurationBuilder akka, string name) => akka
        .WithActors((system, _) => Note(system, $"WithActors: {name}"))
        .AddStartup((system, _) => Note(system, $"AddStartup: {name}"));

    public async Task<List<string>> StartAsync(DiaryApp app)
    {
        _ = app.Get<IOptions<HealthCheckServiceOptions>>().Value;       // completes the builder
        var akka = app.Get<AkkaConfigurationBuilder>();
        var hocon = SettingsOf(akka.Configuration.Value);
        hocon.Remove("akka.remote.dot-netty.tcp.tcp-reuse-addr");       // it depends on the operating system
        akka.AddHocon("akka.actor.debug.lifecycle = on", HoconAddMode.Prepend);
        var children = new Children(app.System);
        await app.StartAsync();
        Note(app.System, "the host has started");
        await app.System.Guardian.Ask<ActorIdentity>(new Identify(null), DiaryApp.Patience);

        var checks = app.Get<IOptions<HealthCheckServiceOptions>>().Value.Registrations;
        var services = app.Web.Services.GetServices<IHostedService>();
        return
        [
            "# HOCON that no reference.conf gives", .. WithoutDefaults(hocon).Order(StringComparer.Ordinal),
            $"provider {app.System.Provider.GetType().Name}",
            "", "# serializers from code", .. SerializersOf(app.System).Order(StringComparer.Ordinal),
            "", "# health checks", .. checks.Select(each => $"{each.Name}: {ListOf(each.Tags)}").Order(StringComparer.Ordinal),
            "", "# hosted services", .. services.Select(service => service.GetType().Name),
            "", "# start", .. _start,
            "", "# actors, in the order of their start", .. children.Names,
            "", "# stop", .. StopsOf(app.System),
        ];
    }

    private static string ListOf(IEnumerable<string> words) => string.Join(", ", words.Order(StringComparer.Ordinal));

    private static Dictionary<string, string> SettingsOf(Config config) => Flatten("", config.Root).ToDictionary();

    private static IEnumerable<(string, string)> Flatten(string path, HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => Flatten($"{path}.{item.Key}", item.Value))
        : [(path.TrimStart('.'), value.IsString() ? value.GetString() : value.ToString().ReplaceLineEndings(" "))];

    private static IEnumerable<string> WithoutDefaults(Dictionary<string, string> hocon)
    {
        var defaults = References.Values.SelectMany(settings => settings).ToLookup(setting => setting.Key, setting => setting.Value);
        var own = hocon.Where(setting => !defaults[setting.Key].Distinct().SequenceEqual([setting.Value]));
        var included = References.Where(reference => reference.Value.Keys.All(hocon.ContainsKey));
        return own.Select(setting => $"{setting.Key} = {setting.Value}".TrimEnd()).Concat(included.Select(each => $"include {each.Key}"));
    }

    // Each new test may add named types.
    private static IEnumerable<string> SerializersOf(ExtendedActorSystem system) =>
        from details in system.Settings.Setup.Get<SerializationSetup>().Select(setup => setup.CreateSerializers(system)).GetOrElse([])
        let bound = details.UseFor.Where(type => !type.IsDefined(typeof(NameAttribute))).Select(type => type.Name)
        select $"{details.Alias} = {details.Serializer.Identifier} for [{ListOf(bound)}]";

    private static IEnumerable<string> StopsOf(ActorSystem system)
    {
        var shutdown = CoordinatedShutdown.Get(system);
        var tasks = (IDictionary)typeof(CoordinatedShutdown).GetField("_tasks", Hidden)!.GetValue(shutdown)!;
        return from phase in (List<string>)typeof(CoordinatedShutdown).GetField("OrderedPhases", Hidden)!.GetValue(shutdown)!
               from task in (IEnumerable<(string Name, Func<Task<Done>> Run)>?)tasks[phase] ?? []
               where task.Run.Method.Module.Name.StartsWith("Actors", StringComparison.Ordinal)
               select $"{phase}: {task.Name}";
    }

    private static IEnumerable<string> PartsOf(ActorSystem system)
    {
        var hasDisk = HostParts.Of(system).Existing<HostedDiskNode>() is not null;
        var groups = hasDisk ? system.GetReplication().Groups : [];
        return
        [
            .. groups.Where(group => !Replication.ReservedGroups.Contains(group)).Select(group => $"group {group}").Order(),
            .. ActorRegistry.For(system).Select(entry => $"registry {entry.Key.Name}").Order(),
            .. StopsOf(system).Select(stop => $"part {stop.Split(' ')[1]}"),
            .. hasDisk && HostParts.Of(system).Disk.HttpUrl.Length > 0 ? ["the HTTP API"] : (string[])[],
        ];
    }

    private void Note(ActorSystem system, string callback) =>
        _start.AddRange([.. PartsOf(system).Select(part => $"  {part}").Except(_start), callback]);

    /// <summary>The guardian logs its new children in the order of their creation.</summary>
    private sealed class Children : MinimalActorRef
    {
        private readonly ConcurrentQueue<string> _names = [];
        private readonly ExtendedActorSystem _system;

        public Children(ExtendedActorSystem system)
        {
            _system = system;
            system.EventStream.Subscribe(this, typeof(Debug));
        }

        /// <summary>Without a node's endpoint and the clients of groups, which start in the background.</summary>
        public IEnumerable<string> Names => _names.Where(name => !Regex.IsMatch(name, "^[0-9a-f]{32}-|^replication-client-[^+]*$"));

        public override ActorPath Path => field ??= _system.Provider.TempPath();

        public override IActorRefProvider Provider => _system.Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            var guardian = _system.Guardian.Path.ToString();
            if (message is Debug line && line.LogSource == guardian && $"{line.Message}".Split($"{guardian}/") is [_, var child])
                _names.Enqueue(child);
        }
    }
}
