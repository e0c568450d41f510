namespace Actors.Edge.Certificates;

/// <summary>Keeps the work of <see cref="CertificateOrders"/>, and brings it to the servers that answer viewers.</summary>
internal interface ICertificateStore
{
    /// <summary>A record for each host that needs a certificate.</summary>
    Task<IReadOnlyList<HostCertificate>> WantedAsync();

    /// <summary>Stores a record durably, and returns it with its new revision. Throws if another writer was faster.</summary>
    Task<HostCertificate> WriteAsync(HostCertificate record);

    /// <summary>Returns the key of an account. The first key that is proposed for a name stays.</summary>
    Task<SealedKey> AccountKeyAsync(string name, SealedKey proposed);

    /// <summary>Null when the servers have the record's challenge, and can open its key. Otherwise says what they lack.</summary>
    Task<string?> ObstacleAsync(HostCertificate record);
}
