using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Keeps peers from deploying actors, and from naming the types of the objects that this process creates.</summary>
internal static class RestrictedRemoting
{
    private const string Serializers = "akka.actor.serializers";
    private const string AkkasJson = "Akka.Serialization.NewtonSoftJsonSerializer";
    private const string Hyperion = "Akka.Serialization.HyperionSerializer";

    /// <summary>Replaces those of Akka's serializers that read the name of a type, except for JSON.</summary>
    public static Config CheckedSerializers { get; } = ConfigurationFactory.ParseString($$"""
        {{Serializers}} {
          daemon-create = "Actors.Hosting.DeploymentRefused, Actors.Hosting"
          proto = "Actors.Hosting.CheckedProtobuf, Actors.Hosting"
          akka-misc = "Actors.Hosting.CheckedMisc, Actors.Hosting"
          akka-system-msg = "Actors.Hosting.CheckedSystemMessages, Actors.Hosting"
        }
        """);

    /// <exception cref="ConfigurationException">The application has a serializer that would undo the restriction.</exception>
    public static AkkaConfigurationBuilder WithRestrictedRemoting(this AkkaConfigurationBuilder builder)
    {
        var own = builder.Configuration.GetOrElse(Config.Empty).GetConfig(Serializers) ?? Config.Empty;
        foreach (var (name, value) in own.IsEmpty ? [] : own.AsEnumerable())
        {
            var type = value.GetString().Split(',')[0].Trim();
            if (type == Hyperion || (name == "json" && type != AkkasJson))
                throw new ConfigurationException($"{Serializers}.{name} = {type} cannot be restricted: remove it, or RestrictRemoting");
        }

        return builder
            .AddHocon(CheckedSerializers, HoconAddMode.Prepend)
            .AddHocon($"{Serializers}.json = \"{typeof(StoredOnlyJson).FullName}, Actors.Hosting\"", HoconAddMode.Prepend);
    }
}
