using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Fetching;

/// <summary>Large objects of which only some parts are fetched and stored: those that clients ask for.</summary>
/// <remarks>
/// All parts have the same size. Each is stored under a key that contains the object's strong validator, so parts of two versions never meet.
/// What is known of the object, its headers and lifetime, is stored apart from them. Without it, nobody finds the parts any more.
/// </remarks>
internal sealed class Parts(ResponseStore store, Fetches fetches)
{
    public const int Size = 1 << 20;

    /// <summary>A range that begins so far after the last byte that has arrived is fetched by itself.</summary>
    public const long Far = 4 << 20;

    /// <summary>The response tells enough to fetch parts that belong to it.</summary>
    public bool CanFetch(StoredResponse whole)
    {
        IHeaderDictionary headers = whole.Headers;
        return whole.Status == StatusCodes.Status200OK && headers.ContentLength > 0 && headers.ETag.ToString().StartsWith('"')
            && headers.AcceptRanges != "none" && store.MaxObjectBytes >= Size;
    }

    /// <summary>The headers of a large object, if they are stored. There is no body.</summary>
    public StoredResponse? Find(CacheKey key, IHeaderDictionary request) => store.Find(key.OfParts(), request);

    /// <summary>Gets the part in which a range begins. <see cref="SendAsync"/> takes it, so that it is fetched once.</summary>
    public Task<OpenPart> BeginAsync(HttpContext context, CacheKey key, StoredResponse whole, ByteRange range, IFetcher origin) =>
        OpenAsync(context, key, whole, range.From / Size, origin);

    /// <param name="first">The part in which the range begins, if the caller has it. It is disposed when it has been sent.</param>
    /// <exception cref="IOException">The rest of the range cannot be had.</exception>
    public async Task SendAsync(
        HttpContext context, CacheKey key, StoredResponse whole, ByteRange range, IFetcher origin, OpenPart? first = null)
    {
        var next = first is null ? null : Task.FromResult(first);
        try
        {
            for (var position = range.From; position < range.End;)
            {
                using var part = await (next ?? OpenAsync(context, key, whole, position / Size, origin));
                next = null;
                if (part.Body is null)
                    throw new IOException("The origin does not send the rest of the object.");
                var start = position / Size * Size;
                var end = Math.Min(range.End, start + Size);
                if (end < range.End)
                    next = OpenAsync(context, key, whole, end / Size, origin); // while this one is sent
                await Responder.SendAsync(context, part.Body, new ByteRange(position - start, end - position));
                position = end;
            }
        }
        finally
        {
            _ = next?.ContinueWith(task => task.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        }
    }

    private async Task<OpenPart> OpenAsync(
        HttpContext context, CacheKey key, StoredResponse whole, long index, IFetcher origin, bool mayWait = true)
    {
        var (tag, size) = (whole.Headers["ETag"].ToString(), whole.Headers.ContentLength!.Value);
        var partKey = key.OfPart(tag, index);
        if ((store.Find(partKey, context.Request.Headers) ?? await store.LoadAsync(partKey, context.Request.Headers)) is { } stored)
            return new OpenPart(stored.Body, null);
        var part = new Part(new ByteRange(index * Size, Math.Min(Size, size - (index * Size))), tag, size);
        if (fetches.JoinOrStart(context, partKey, whole.Vary, null, mayWait, origin, out var joined, part) is not { } fetch)
            return await OpenAsync(context, key, whole, index, origin);
        StoredResponse answer;
        try
        {
            answer = await fetch.Answer.WaitAsync(context.RequestAborted);
        }
        catch
        {
            fetch.Body.Release();
            throw;
        }

        var isOfOtherClient = joined && (fetch.IsPersonal || !answer.Vary.Matches(context.Request.Headers));
        if (isOfOtherClient)
        {
            fetch.Body.Release();
            return await OpenAsync(context, key, whole, index, origin, mayWait: false);
        }

        var isOwnPart = fetch.IsPersonal && part.IsIn(answer.Status, answer.Headers);
        if (fetch.IsStored || isOwnPart)
            return new OpenPart(fetch.Body, fetch);
        if (fetch.OriginStatus < StatusCodes.Status500InternalServerError && (!fetch.IsPersonal || fetch.OriginStatus == 200))
            fetches.Invalidate(key); // the origin has another version, or sends no parts
        return new OpenPart(null, fetch);
    }

    /// <param name="Body">Null if the origin did not send the part.</param>
    /// <param name="Fetch">Under way for the client, if the part was not stored.</param>
    internal sealed record OpenPart(Body? Body, Fetch? Fetch) : IDisposable
    {
        private int _isReleased;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isReleased, 1) == 0)
                Fetch?.Body.Release();
        }
    }
}
