using System.Linq.Expressions;
using Akka.Actor;

namespace Actors;

/// <summary>Makes the props of an actor that never leaves its process.</summary>
/// <remarks>With <c>akka.actor.serialize-creators = on</c>, Akka tries to serialize the arguments of all other props.</remarks>
internal static class LocalProps
{
    public static Props Create<TActor>(Expression<Func<TActor>> factory) where TActor : ActorBase =>
        Props.Create(factory).WithDeploy(Deploy.Local);
}
