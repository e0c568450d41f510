using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Streams;
using Akka.Streams.Stage;

namespace Actors.Persistence;

/// <summary>The stream of a query. Each materialization reads the items again, until its token is cancelled at the stream's end.</summary>
/// <remarks>
/// It reads one item ahead, so that the stream completes with its last item. A failure waits for demand like an item. Akka's own buffer
/// would drop the item before the failure.
/// </remarks>
internal sealed class QuerySource<T>(Func<CancellationToken, IAsyncEnumerable<T>> read, OpenQueries open) : GraphStage<SourceShape<T>>
{
    public override SourceShape<T> Shape { get; } = new(new Outlet<T>("query.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, read, open);

    private sealed class Logic : OutGraphStageLogic, IDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Outlet<T> _out;
        private readonly IAsyncEnumerator<T> _items;
        private readonly OpenQueries _open;
        private Task<bool> _next = null!;
        private Action _arrived = null!;
        private Action _fail = null!;

        public Logic(SourceShape<T> shape, Func<CancellationToken, IAsyncEnumerable<T>> read, OpenQueries open) : base(shape)
        {
            _open = open;
            (_out, _items) = (shape.Outlet, read(_stop.Token).GetAsyncEnumerator());
            SetHandler(_out, this);
        }

        public override void PreStart()
        {
            _arrived = GetAsyncCallback(Deliver);
            _fail = GetAsyncCallback(() => FailStage(new OperationFailedException(Outcome.Unavailable, "the actor system stops")));
            _open.Add(_fail);
            Fetch();
        }

        public override void OnPull() => Deliver();

        public override void PostStop()
        {
            Dispose();
            _open.Remove(_fail);
        }

        public void Dispose() => _stop.Cancel();

        private void Fetch()
        {
            _next = _items.MoveNextAsync().AsTask();
            if (_next.IsCompleted)
                Deliver();
            else
                _next.ConfigureAwait(false).GetAwaiter().OnCompleted(_arrived);
        }

        private void Deliver()
        {
            if (!_next.IsCompleted)
                return;     // the task may end on another thread between the questions below
            if (_next is { IsCompletedSuccessfully: true, Result: false })
            {
                CompleteStage();
            }
            else if (IsAvailable(_out))
            {
                if (!_next.IsCompletedSuccessfully)
                {
                    FailStage(_next.Exception?.InnerException ?? new TaskCanceledException(_next));
                    return;
                }

                Push(_out, _items.Current);
                Fetch();
            }
        }
    }
}
