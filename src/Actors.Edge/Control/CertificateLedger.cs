using Actors.Edge.Certificates;
using Actors.Replication;

namespace Actors.Edge.Control;

/// <summary>The control group's part of ordered certificates. It gets all keys sealed, and cannot open them.</summary>
internal static class CertificateLedger
{
    /// <summary>The level of <see cref="ControlMachine"/> that has these commands.</summary>
    public const byte Level = 2;

    /// <summary>Two nodes may believe that they lead. Only one of them can continue from a revision.</summary>
    public static Change Set(ApplyContext context, HostCertificate record)
    {
        var revision = context.NextRevision();
        var change = new Change(revision) { Certificate = record with { Revision = revision } };
        return (context.State.Latest(change.Subject())?.Revision ?? 0) == record.Revision
            ? context.Append(change)
            : throw new CommandRejectedException($"the certificate of {record.Host} was changed at the same time");
    }

    /// <summary>Edges do not need the account, so this is no change.</summary>
    public static SealedKey AddAccount(IStateSpace state, string name, SealedKey proposed)
    {
        if (state.Read<SealedKey>($"acme/{name}") is { } known)
            return known;
        state.Write($"acme/{name}", proposed);
        return proposed;
    }
}
