namespace Actors.Replication.Backlog;

/// <summary>A handler has carried out its effect, but the result cannot be stored. Another call would end in the same way.</summary>
internal sealed class UnusableResultException(string message, Exception? cause = null) : Exception(message, cause);
