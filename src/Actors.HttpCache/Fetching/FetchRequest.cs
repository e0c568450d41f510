using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Fetching;

/// <summary>What a fetch asks the origin: a client's request without the parts that concern only that client.</summary>
internal sealed class FetchRequest
{
    private static readonly HashSet<string> ForThisClientOnly =
        new([.. Validators.Conditions, "Content-Length", "Expect"], StringComparer.OrdinalIgnoreCase);

    /// <param name="stored">The stored response that fits the request but is stale, if there is one.</param>
    /// <param name="known">The stored responses of which the origin may confirm one.</param>
    /// <param name="part">What to get in place of the whole object.</param>
    public FetchRequest(IHeaderDictionary client, StoredResponse? stored, StoredResponse[] known, Part? part)
    {
        (Stored, Known, Part) = (stored, known, part);
        RequestHeaders = EndToEnd.Copy(client, except: name => ForThisClientOnly.Contains(name) || EndToEnd.IsRewriting(name));
        if (RequestHeaders.TryGetValue("Accept-Encoding", out var codings))
            RequestHeaders["Accept-Encoding"] = AcceptedCodings.Of(codings);
        Validators.Ask(RequestHeaders, stored, known);
        part?.Ask(RequestHeaders);
    }

    public required DateTimeOffset Began { get; init; }
    public required CompressionScope Compresses { get; init; }

    /// <inheritdoc cref="IFetcher.CompressesPassing"/>
    public required bool CompressesPassing { get; init; }

    public StoredResponse? Stored { get; }
    public StoredResponse[] Known { get; }
    public Part? Part { get; }

    /// <summary>As the origin sees them.</summary>
    public HeaderDictionary RequestHeaders { get; }

    /// <summary>See <see cref="FetchResponse.IsForKnownUser"/>. The login may come after the cache, so only the response tells.</summary>
    public bool IsSignedIn { get; private set; }

    /// <summary>No header of the response lets it be shared.</summary>
    public bool ForbidsSharing { get; private set; }

    public required HarmlessHeaders Harmless { get; init; }

    public bool IsPersonal => IsSignedIn || !Harmless.AreAllOf(RequestHeaders);

    public void NoteUserOf(FetchResponse response)
    {
        IsSignedIn = response.IsForKnownUser;
        ForbidsSharing = response.IsForKnownUser && !response.AllowsSharing;
    }

    /// <summary>Something that is not in the key of the response may have told the origin who asks.</summary>
    public bool IsPersonalOutsideKey(IHeaderDictionary response) =>
        IsSignedIn || !Harmless.AreAllOutsideKey(RequestHeaders, response);

    /// <summary>Changes the headers of the response to those of its compressed variant.</summary>
    /// <returns>The coding; null if the body stays as it is.</returns>
    public string? ChooseCoding(int status, IHeaderDictionary response, bool isStorable)
    {
        if (Part is not null)
            return null;
        if (isStorable)
            return Compression.ForStored(Compresses, RequestHeaders, status, response);
        return CompressesPassing ? Compression.ForPassing(Compresses, RequestHeaders, IsPersonal, status, response) : null;
    }
}
