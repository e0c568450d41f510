using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using Akka.Serialization;
using Newtonsoft.Json.Serialization;

namespace Actors.Hosting.NamedTypes;

/// <summary>Gives Akka's JSON serializer the former names and the <see cref="ValueTrial"/>.</summary>
internal sealed class FallbackSetup(Declarations declared)
{
    private NewtonSoftJsonSerializerSetup? _setup;

    public void AddTo(AkkaConfigurationBuilder builder)
    {
        // An actor system has only one setup of each kind, so this one includes that of the application.
        var own = builder.Setups.OfType<NewtonSoftJsonSerializerSetup>().LastOrDefault();
        var isNeeded = declared.FormerNames.Count > 0 || declared.Trial.IsInUse;
        if (!isNeeded || (own is not null && own == _setup))
            return;
        _setup = NewtonSoftJsonSerializerSetup.Create(settings =>
        {
            own?.ApplySettings(settings);
            declared.Trial.Observe(settings);
            var binder = settings.SerializationBinder ?? new DefaultSerializationBinder();
            if (declared.FormerNames.Count > 0)
                settings.SerializationBinder = new FormerNames(declared.FormerNames, binder);
        });
        builder.AddSetup(_setup);
    }

    /// <summary>A log without findings must not look like a trial that has passed.</summary>
    public void WarnOfUntriedValues(ActorSystem system)
    {
        const string Line = "named types: ReadOnly tries only the values of the replicated journal and snapshot store, because {0}";
        if (declared.Trial.IsInUse && system.Serialization.FindSerializerForType(typeof(object)) is not NewtonSoftJsonSerializer)
            FindingLog.LogOf(system).Warning(Line, "the fallback is not Newtonsoft.Json: run your tests without ReadOnly too");
    }
}
