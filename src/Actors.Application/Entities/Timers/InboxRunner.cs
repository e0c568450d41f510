using System.Diagnostics;
using Actors.Indexes;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Transactions;
using Actors.Typed;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>Works off the inbox of one entity, one step at a time. A stuck parcel holds back only the later ones of its sender.</summary>
internal sealed class InboxRunner
{
    private const int MaxReasonLength = 500;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly StoredEntity _entity;
    private readonly InboxGuard _guard;
    private readonly Func<EntityTransactions> _transactions;
    private readonly List<InboxItem> _page = [];
    private readonly HashSet<string> _stuckSenders = [];
    private HashSet<long>? _survived;       // the waiting parcels whose handlers have ended here, so that they are no suspects
    private volatile bool _mustRead;
    private volatile bool _awaitsGuard;
    private volatile bool _isInTellPass;
    private bool _isInPass;
    private bool _hasReadToEnd;
    private long _version;
    private long _cursor;
    private long _passedAt;
    private long? _warnedAt;

    /// <param name="transactions">Called only for a transaction.</param>
    public InboxRunner(StoredEntity entity, InboxGuard guard, Func<EntityTransactions> transactions)
    {
        _entity = entity;
        _guard = guard;
        _transactions = transactions;
        entity.Loaded += OnLoaded;
        entity.Committed += OnCommitted;
    }

    private enum Progress
    {
        Committed,
        Stuck,

        /// <summary>The parcel, or the whole inbox, gets another try.</summary>
        Deferred,
    }

    public bool HasWork => !_awaitsGuard && (_mustRead || _page.Count > 0 || _entity.Snapshots.IsOverdue);

    /// <summary>True while the inbox may have <see cref="WaitingTells"/>, which no request may pass.</summary>
    public bool HoldsRequests => _isInTellPass && _entity.IsLoaded;

    /// <summary>It may be called while a step runs.</summary>
    public void Wake()
    {
        _mustRead = !_guard.IsPaused;
        _awaitsGuard = false;
    }

    /// <summary>Never throws. After a failure, the next wake tries again.</summary>
    public async ValueTask StepAsync()
    {
        try
        {
            if (!_entity.IsLoaded)
                await _entity.LoadAsync().ConfigureAwait(false);
            else if (_page.Count > 0)
                await HandleFirstAsync().ConfigureAwait(false);
            else if (_mustRead)
                await ReadAsync().ConfigureAwait(false);
            else if (_entity.Snapshots.IsOverdue)
                await _entity.TryCommitAsync(_entity.NewCommit(span: null, CallerContext.Empty)).ConfigureAwait(false);
            if (_isInTellPass && _entity.IsLoaded && _hasReadToEnd && _page.Count == 0)
                EndTellPass();
        }
        catch (Exception e)
        {
            if (e is InvariantViolation)
                _entity.Host.Log.Error(e, "{0} has broken a rule of its inbox", _entity.Name);
            else
                Warn("its inbox or its snapshot", e);
            Rewind();
            _mustRead = false;
            _isInTellPass = false;
            _entity.Snapshots.IsOverdue = false;
        }
    }

    private static string SubjectOf(Parcel parcel) => parcel.Kind is ParcelKind.Tell ? "Tell" : parcel.Describe();

    // A new instance reads its inbox, so it notices a parcel that the old one handles late.
    private void OnLoaded(bool hasParcels)
    {
        if (_entity.Head.Version != _version)
        {
            Rewind();
            _isInTellPass = hasParcels && !_guard.IsPaused;
        }

        _version = _entity.Head.Version;
        if (_isInTellPass || (hasParcels && _cursor == 0))
            Wake();
    }

    private void OnCommitted(EntityCommit commit)
    {
        _version = _entity.Head.Version;
        foreach (var timer in commit.Timers)
            _page.RemoveAll(item => item.Parcel.Kind is ParcelKind.Timer && item.Parcel.Text == timer.Name);
        if (commit.Erasure > 0)
            ReadAgain();        // the recovery also finishes a long erasure
        if (commit.Messages.Count > 0)
            WakeTargets(commit.Messages);
    }

    // A message within one group is in its inbox with the commit.
    private void WakeTargets(List<Parcel> messages)
    {
        foreach (var target in messages.Where(message => message.To.Group == message.From.Group).Select(message => message.To).Distinct())
        {
            if (target == _entity.Address)
                Wake();
            else
                _entity.Host.Wakers.GetValueOrDefault(target.Type)?.TryWake(target.Id);
        }
    }

    private void Rewind()
    {
        _page.Clear();
        _stuckSenders.Clear();
        _cursor = 0;
        _hasReadToEnd = false;
        _passedAt = Stopwatch.GetTimestamp();
    }

    private void EndTellPass()
    {
        _isInTellPass = false;
        ReadAgain();
    }

    private async Task ReadAsync()
    {
        if (_stuckSenders.Count > 0 && !_isInPass && Stopwatch.GetElapsedTime(_passedAt) > RetryAfter)
            Rewind();
        _mustRead = false;
        var (version, page) = await _entity.Journal.ReadInboxAsync(_entity.Address.PersistenceId, _cursor).ConfigureAwait(false);
        _isInPass = page.HasMore;
        if (!_entity.Confirm(version) || page.HasMore)
            Wake();
        if (!_entity.IsLoaded)
            return;
        _hasReadToEnd = !page.HasMore;
        var isWholeInbox = _cursor == 0 && !page.HasMore;
        if (isWholeInbox && !page.Items.Exists(IsTell))
            _isInTellPass = false;
        if (page.Items is not [.., var last])
            return;
        InvariantViolation.Require(page.Items[0].Number > _cursor, $"parcel {page.Items[0].Number} is read after parcel {_cursor}");
        _cursor = last.Number;
        _page.AddRange(_isInTellPass ? page.Items.Where(IsTell) : page.Items);

        static bool IsTell(InboxItem item) => item.Parcel.Kind is ParcelKind.Tell;
    }

    private async Task HandleFirstAsync()
    {
        var item = _page[0];
        _page.RemoveAt(0);

        // Timers have no order that a stuck one could break.
        var sender = item.Parcel.Kind switch
        {
            ParcelKind.Timer => $"\n{item.Parcel.Text}",
            ParcelKind.Tell => "\r",
            _ => item.Parcel.From.PersistenceId,
        };
        var mayRun = item.Row.List is BacklogList.Messages && !_stuckSenders.Contains(sender);
        if (!mayRun || await RunAsync(item).ConfigureAwait(false) is Progress.Stuck)
            _stuckSenders.Add(sender);
    }

    private async Task<Progress> RunAsync(InboxItem item)
    {
        if (item.Parcel.IsErasedBy(_entity.Erasure))
            return await DropAsync(item).ConfigureAwait(false);
        if (Read(item.Parcel) is not { } message)
            return Progress.Stuck;
        var isSuspect = _guard.IsSuspect(item) && _survived?.Contains(item.Number) is not true;
        if (!isSuspect)
            return await HandleAsync(item, message).ConfigureAwait(false);

        var run = new MarkedRun(_entity.Journal, new ParcelMark(_entity.Address.PersistenceId, item.Number, _guard.Process));
        _awaitsGuard = true;        // before the attempt, because the wake may come at once
        if (!_guard.TryEnter(run, _entity.Self))
        {
            _page.Insert(0, item);
            return Progress.Deferred;
        }

        _awaitsGuard = false;
        try
        {
            return await RunSuspectAsync(item, message, run).ConfigureAwait(false);
        }
        finally
        {
            _guard.Exit();
        }
    }

    private async Task<Progress> DropAsync(InboxItem item)
    {
        var changes = _entity.NewCommit(span: null, CallerContext.Empty);
        changes.Commit.Handled = item.Number;
        if (!await _entity.TryCommitAsync(changes).ConfigureAwait(false))
            return ReadAgain();
        _entity.Host.Log.Warning("{0} drops a {1}, because it was erased meanwhile", _entity.Name, SubjectOf(item.Parcel));
        return Progress.Committed;
    }

    // The commit removes the marks. Without one they go too, or unrelated crashes would park a parcel that waits.
    private async Task<Progress> RunSuspectAsync(InboxItem item, object message, MarkedRun run)
    {
        switch (await run.MarkAsync().ConfigureAwait(false))
        {
            case MarkResult.Parked:
                WarnOfParking(item, ParcelMarks.Trouble);
                return Progress.Stuck;
            case MarkResult.NotWaiting:
                return ReadAgain();
        }

        var progress = Progress.Stuck;
        try
        {
            progress = await HandleAsync(item, message).ConfigureAwait(false);
            return progress;
        }
        finally
        {
            if (progress is not Progress.Committed)
            {
                await run.UnmarkAsync().ConfigureAwait(false);
                (_survived ??= []).Add(item.Number);
            }
        }
    }

    private async Task<Progress> HandleAsync(InboxItem item, object message)
    {
        InvariantViolation.Require(_entity.Head.Version == _version, $"parcel {item.Number} was read at an earlier version of its entity");
        var meter = new TurnMeter(_entity.Hosted.Name, message, item.Row.Trace);
        var outcome = AnswerKind.Retry;
        try
        {
            var context = CallerContext.Parse(PayloadStamp.Split(item.Parcel.Payload).Stamp.Context);
            var origin = new CallOrigin(_entity.Name, item.Id, callers: []) { Context = context };
            var time = DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(item.Row.Time, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()));
            var decided = _entity.Hosted.Class.IsTransactional(message)
                ? await _transactions().Root.DecideAsync(message, origin, time, meter.Span, hasCaller: false, mayHaveRun: true)
                    .ConfigureAwait(false)
                : await _entity.DecideAsync(message, origin, time, meter.Span, hasCaller: false).ConfigureAwait(false);
            if (decided is not { } decision)
                return ReadAgain();
            if (decision.Failure is { } failure && TransientFailures.Include(failure))
            {
                Warn($"its {SubjectOf(item.Parcel)}", failure);
                return Progress.Stuck;
            }

            bool isCommitted;
            try
            {
                isCommitted = await TryCommitAsync(item, decision, meter).ConfigureAwait(false);
            }
            catch (KeyTakenException taken)
            {
                decision = StoredEntity.Refused(decision, taken);
                isCommitted = await TryCommitAsync(item, decision, meter).ConfigureAwait(false);
            }

            if (!isCommitted)
                return ReadAgain();
            outcome = decision.Answer.Kind;
            return Progress.Committed;
        }
        catch (IndexIncompleteException incomplete)
        {
            Warn($"its {SubjectOf(item.Parcel)}", incomplete);
            return Progress.Stuck;
        }
        finally
        {
            meter.End(outcome);
        }
    }

    private async Task<bool> TryCommitAsync(InboxItem item, Decision decision, TurnMeter meter)
    {
        var commit = decision.Changes.Commit;
        commit.Trace = meter.Next;
        commit.Handled = item.Number;
        if (decision.Failure is not null && item.Parcel.Kind is ParcelKind.Tell)
            _entity.Host.Log.Warning("a Tell to {0} has failed: {1}", _entity.Name, decision.Answer.Reason);
        else if (decision.Failure is not null)
            commit.Refusal = string.Concat(decision.Answer.Reason.EnumerateRunes().Take(MaxReasonLength));
        if (!await _entity.TryCommitAsync(decision.Changes).ConfigureAwait(false))
            return false;

        _survived?.Remove(item.Number);
        if (commit.Refusal is { } reason && item.Parcel.Kind is not ParcelKind.Message)
            WarnOfParking(item, reason);
        return true;
    }

    private Progress ReadAgain()
    {
        Rewind();
        Wake();
        return Progress.Deferred;
    }

    private void WarnOfParking(InboxItem item, string reason) => _entity.Host.Log.Warning(
        "{0}: its {1} is parked; see 'actors entity show {2} {3}': {4}",
        _entity.Name, SubjectOf(item.Parcel), _entity.Hosted.Name, _entity.Address.Id.ReplaceLineEndings(" "), reason);

    /// <summary>Null when this version of the class does not know the message. Another one may, so it is not refused.</summary>
    private object? Read(Parcel parcel)
    {
        try
        {
            var message = _entity.Host.Messages.Read(PayloadStamp.Split(parcel.Payload).Payload)!;
            _entity.Host.Messages.RequireWhole(message);
            var upgrades = _entity.Host.Upgrades;
            return parcel.Kind is ParcelKind.Return
                ? new ReturnedMessage(parcel.From.Type, parcel.From.Id, parcel.Text, ReadAs)
                : _entity.Hosted.Class.Accept(message, upgrades);

            object ReadAs(Type type) => upgrades.ToReadable(message, UnionType.CasesOf(type));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Warn($"its {SubjectOf(parcel)}", e);
            return null;
        }
    }

    private void Warn(string subject, Exception failure)
    {
        if (_warnedAt is { } last && Stopwatch.GetElapsedTime(last) < WarningInterval)
            return;
        _warnedAt = Stopwatch.GetTimestamp();
        _entity.Host.Log.Warning("{0}: {1} must wait: {2}", _entity.Name, subject, failure.Message);
    }
}
