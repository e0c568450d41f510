using System.Diagnostics;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Replication.Backlog;

/// <summary>The steps that wait for one group. One batch is on its way at a time, so they arrive in order.</summary>
internal sealed class Lane
{
    private const int BatchSteps = 512;
    private const int BatchBytes = 56 << 10;
    private const int MostBytes = 4 * BatchBytes;

    private readonly Queue<(BacklogStep Step, byte[] Row, Activity? Span)> _steps = new();
    private int _bytes;
    private bool _isBusy;

    public bool IsFull => _bytes >= MostBytes;

    /// <summary>True when the last batch has failed. Other lanes do not wait for this one then.</summary>
    public bool IsDown { get; private set; }

    /// <param name="row">The row in the backlog of the courier's own group.</param>
    /// <param name="span">It ends with the answer.</param>
    public void Add(BacklogStep step, byte[] row, Activity? span = null)
    {
        _steps.Enqueue((step, row, span));
        _bytes += step.Bytes;
    }

    /// <summary>Drops the steps that <paramref name="mustWait"/> selects, unless a batch is on its way. True when there were any.</summary>
    public bool TryDrop(Func<BacklogStep, bool> mustWait)
    {
        if (_isBusy)
            return false;
        var before = _steps.Count;
        for (var i = 0; i < before; i++)
        {
            var next = _steps.Dequeue();
            _bytes -= next.Step.Bytes;
            if (!mustWait(next.Step))
                Add(next.Step, next.Row, next.Span);
            else if (next.Span is { } span)
                Tracing.End(span.SetTag("actors.outcome", nameof(Outcome.Overloaded)));
        }

        return _steps.Count < before;
    }

    /// <summary>Null while a batch is on its way, or when no step waits.</summary>
    public Operation? TakeBatch()
    {
        if (_isBusy || _steps.Count == 0)
            return null;
        var w = new ByteWriter(Math.Min(_bytes, BatchBytes));
        foreach (var (step, _, _) in _steps.Take(BatchSteps).TakeWhile(next => w.Length + next.Step.Bytes <= BatchBytes))
            step.Write(w);
        _isBusy = true;
        return Operation.BacklogSteps(w.Memory);
    }

    /// <summary>Removes the answered steps. The target may leave some for the next batch, and a failure drops all.</summary>
    public List<(BacklogStep Step, byte[] Row, StepResult Result)> EndBatch(in GroupReply reply)
    {
        var answered = new List<(BacklogStep, byte[], StepResult)>();
        (_isBusy, IsDown) = (false, reply.Outcome is not Outcome.Ok);
        for (var r = new ByteReader(reply.Payload); (IsDown || r.Remaining > 0) && _steps.TryDequeue(out var next);)
        {
            _bytes -= next.Step.Bytes;
            var result = IsDown ? new StepResult(reply.Outcome) : StepResult.Read(ref r);
            if (!IsDown)
                answered.Add((next.Step, next.Row, result));
            if (next.Span is { } span)
                Tracing.End(span.SetTag("actors.outcome", $"{(Enum.IsDefined(result.Outcome) ? result.Outcome : Outcome.Unavailable)}"));
        }

        return answered;
    }
}
