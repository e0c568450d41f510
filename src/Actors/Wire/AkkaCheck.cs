using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Wire;

/// <summary>Refuses an Akka that lacks what keeps this process safe. It logs each other lack, and keeps it for the health check.</summary>
internal sealed class AkkaCheck(ActorSystem system) : IExtension
{
    public const string OverrideKey = "allow-unsafe-akka";

    private const string Override = $"actors.{OverrideKey}";
    private const string Advice = $"update Actors, or use a tested Akka ({AkkaInternals.TestedVersions})";

    private ImmutableList<AkkaUse> _incomplete = [];

    /// <summary>Null when Akka has all that this process uses.</summary>
    public string? Trouble => Volatile.Read(ref _incomplete) is { IsEmpty: false } uses ? LineOf(uses) : null;

    public static AkkaCheck Of(ActorSystem system) => system.WithExtension<AkkaCheck, Id>();

    /// <summary>The refusal alone, for the time before the actor system exists.</summary>
    /// <exception cref="ConfigurationException">Akka lacks a member that guards safety, and the settings do not allow that.</exception>
    public static void RequireSafety(Config config, IEnumerable<AkkaUse> uses)
    {
        var unsafeUses = uses.Where(use => use is { Gain: AkkaGain.Safety, IsComplete: false }).Distinct().ToList();
        if (unsafeUses.Count > 0 && config.GetString(Override)?.ToLowerInvariant() is not ("on" or "true" or "yes"))
            throw new ConfigurationException($"{LineOf(unsafeUses)}, or accept the risk with {Override} = on");
    }

    /// <summary>Says that this process relies on these internals. Any thread may call it, also more than once.</summary>
    /// <inheritdoc cref="RequireSafety" path="/exception"/>
    public void Require(params IReadOnlyList<AkkaUse> uses)
    {
        RequireSafety(system.Settings.Config, uses);
        foreach (var use in uses.Where(use => !use.IsComplete))
        {
            var isNew = ImmutableInterlocked.Update(ref _incomplete, known => known.Contains(use) ? known : known.Add(use));
            if (isNew)
                Logging.GetLogger(system, typeof(AkkaCheck)).Warning("{0}", LineOf([use]));
        }
    }

    public static string LineOf(IEnumerable<AkkaUse> uses) =>
        $"{VersionNames.OfAkka} lacks {string.Join("; it lacks ", uses.Select(use => use.Lack))}: {Advice}";

    private sealed class Id : ExtensionIdProvider<AkkaCheck>
    {
        public override AkkaCheck CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
