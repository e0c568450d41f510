using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text;
using Actors.Durable;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Typed;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors;

/// <summary>Lets an <see cref="Entity{TState}"/> continue the events of an ordinary persistent actor.</summary>
/// <remarks>Without it, the persistence id is the name of <c>AddEntity</c>, a <c>|</c> and the id.</remarks>
/// <param name="format">Such as <c>cart-{id}</c>.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class PersistenceIdAttribute(string format) : Attribute
{
    internal const string Placeholder = "{id}";

    /// <summary>The persistence id, with <c>{id}</c> in place of the entity's id.</summary>
    public string Format => format;
}
