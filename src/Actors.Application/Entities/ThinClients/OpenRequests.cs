using Actors.Calls;
using Actors.Flow;

namespace Actors.ThinClients;

/// <summary>The requests of one client that a node has not answered yet. It bounds them, and lets the client cancel them.</summary>
internal sealed class OpenRequests
{
    /// <summary>A client with flow control stays below it.</summary>
    private const int MaxBytes = 2 * FlowControl.MaxOpenBytes;

    /// <summary>By the client's number of the call, which its repetitions share.</summary>
    private readonly Dictionary<long, List<Request>> _open = [];
    private long _bytes;

    /// <summary>A client always waits for the news of its topics and lists, so long polls do not count.</summary>
    public bool HasCalls
    {
        get
        {
            lock (_open)
                return _open.Values.Any(requests => !requests[0].IsLongPoll);
        }
    }

    /// <summary>Null when the client is at its limit.</summary>
    public Request? TryAdd(CallFrame frame, int bytes)
    {
        lock (_open)
        {
            if (_bytes > MaxBytes)
                return null;
            var request = new Request(frame.Call, frame.IsLongPoll, bytes + FlowControl.OpenOverhead, new CancellationTokenSource());
            _open.TryAdd(frame.Call, []);
            _open[frame.Call].Add(request);
            _bytes += request.Bytes;
            return request;
        }
    }

    /// <summary>Nothing changes after its cancellation.</summary>
    public void Remove(Request request)
    {
        lock (_open)
        {
            if (!_open.TryGetValue(request.Call, out var requests) || !requests.Remove(request))
                return;
            if (requests.Count == 0)
                _open.Remove(request.Call);
            _bytes -= request.Bytes;
        }
    }

    /// <summary>Frees the places of a call before it returns.</summary>
    public void Cancel(long call) => Cancel(() => _open.GetValueOrDefault(call, []));

    public void CancelAll() => Cancel(() => _open.Values.SelectMany(requests => requests));

    private void Cancel(Func<IEnumerable<Request>> choose)
    {
        List<Request> chosen;
        lock (_open)
            chosen = [.. choose()];
        foreach (var request in chosen)
        {
            Remove(request);
            request.Stop.Cancel();
        }
    }

    /// <param name="Stop">It has no timer, so nothing disposes it.</param>
    public sealed record Request(long Call, bool IsLongPoll, int Bytes, CancellationTokenSource Stop);
}
