using System.Collections.Concurrent;
using System.Diagnostics;
using Actors.Hosting;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Actors.Tests.HostingTests;

public sealed class HostLoggerTests : IDisposable
{
    private readonly Lines _lines = new();
    private readonly ActorSystem _system;

    public HostLoggerTests()
    {
        var factory = LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Trace).AddProvider(_lines));
        _system = ActorSystem.Create("log", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(WholeNode.Defaults), new HostLoggerSetup(factory)));
    }

    [Fact]
    public void An_event_is_one_line_with_the_name_of_its_class()
    {
        Publish(new Info("replica", typeof(ReplicationOptions), "n1 is primary"));

        Assert.Equal("Information Actors.Hosting.ReplicationOptions: n1 is primary", _lines.Next());
    }

    [Fact]
    public void Akkas_own_information_and_its_errors_about_stopped_nodes_are_logged_at_debug_level()
    {
        Publish(new Info("cluster", typeof(ActorSystem), "Welcome"));
        Publish(new Warning(new TimeoutException(), "remoting", typeof(ActorSystem), "Tried to associate with unreachable remote address"));

        Assert.Equal("Debug Akka.Actor.ActorSystem: Welcome", _lines.Next());
        Assert.Equal("Debug Akka.Actor.ActorSystem: Tried to associate with unreachable remote address", _lines.Next());
    }

    [Fact]
    public void Other_warnings_and_errors_of_Akka_keep_their_level_and_cause()
    {
        Publish(new Warning("cluster", typeof(ActorSystem), "Marking node(s) as UNREACHABLE"));
        Publish(new Error(new TimeoutException("too late"), "remoting", typeof(ActorSystem), "failed"));

        Assert.Equal("Warning Akka.Actor.ActorSystem: Marking node(s) as UNREACHABLE", _lines.Next());
        Assert.Equal("Error Akka.Actor.ActorSystem: failed (too late)", _lines.Next());
    }

    [Fact]
    public void An_event_of_an_applications_actor_has_its_path_its_values_and_its_trace()
    {
        using var request = new Activity("request").Start();
        var log = Logging.GetLogger(_system, LogSource.Create("akka://log/user/printer", typeof(Uri)));

        log.Warning("{Pages} pages are left", 7);

        Assert.Equal("Warning System.Uri: 7 pages are left (in /user/printer)", _lines.Next());
        Assert.Equal(
            [
                "[Pages, 7]", "[ActorPath, /user/printer]", $"[TraceId, {request.TraceId}]", $"[SpanId, {request.SpanId}]",
                "[{OriginalFormat}, {Pages} pages are left (in {ActorPath})]",
            ],
            _lines.Values.Select(value => $"{value}"));
        Assert.Equal(request.TraceId, _lines.Trace);
    }

    public void Dispose()
    {
        _system.Dispose();
        _lines.Dispose();
    }

    private void Publish(LogEvent e) => _system.EventStream.Publish(e);

    /// <summary>Collects the log as lines.</summary>
    private sealed class Lines : ILoggerProvider
    {
        private readonly BlockingCollection<string> _written = [];

        /// <summary>Of the last line.</summary>
        public IEnumerable<KeyValuePair<string, object?>> Values { get; private set; } = [];

        public ActivityTraceId? Trace { get; private set; }

        public string Next() => _written.TryTake(out var line, TimeSpan.FromSeconds(10)) ? line : "nothing was logged";

        public ILogger CreateLogger(string categoryName) => new Logger(categoryName, this);

        public void Dispose()
        {
        }

        private sealed class Logger(string category, Lines lines) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

            public bool IsEnabled(LogLevel logLevel) => true;

            public void Log<TState>(
                LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
            {
                lines.Values = state as IEnumerable<KeyValuePair<string, object?>> ?? [];
                lines.Trace = Activity.Current?.TraceId;
                var cause = exception is null ? "" : $" ({exception.Message})";
                lines._written.Add($"{logLevel} {category}: {formatter(state, exception)}{cause}");
            }
        }
    }
}
