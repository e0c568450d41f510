using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>Collects the steps of an import in commands, and sends several at once. One task uses it at a time.</summary>
/// <remarks>Commands may pass each other. So a step that depends on earlier ones follows a <see cref="FlushAsync"/>.</remarks>
/// <param name="token">See <see cref="ImportState.Owner"/>.</param>
internal sealed class ImportWriter(JournalClient journal, long token)
{
    private const int MaxFlying = 4;
    private const int MaxSteps = 500;
    private const int MaxBytes = 48 << 10;

    private readonly Queue<Task> _flying = [];
    private ByteWriter? _command;
    private int _steps;

    public Task<ImportState> ClaimAsync(bool switches) => SubmitAsync(ImportStep.Claim, step => step.Bool(switches));

    public Task<ImportState> SwitchAsync(SqlTotals totals) => SubmitAsync(ImportStep.Switch, totals.Write);

    /// <summary>Sends a step that has one number, or none, after all earlier ones.</summary>
    public Task<ImportState> SubmitAsync(ImportStep step, long? place = null) =>
        SubmitAsync(step, fields =>
        {
            if (place is { } number)
                fields.Int64(number);
        });

    /// <summary>Makes the journal's side of a pair equal to the other one.</summary>
    public ValueTask MendAsync(RowPair pair)
    {
        if (pair.Difference is null)
            return ValueTask.CompletedTask;
        return pair.Sql is { } row ? PutAsync(row) : RemoveAsync(pair.Journal!);
    }

    public async ValueTask PutAsync(Row row)
    {
        if (row.IsDeleted)
        {
            await AddAsync(ImportStep.RaiseHighest, row.Id, row.Number).ConfigureAwait(false);
            return;
        }

        var content = await journal.StoreAsync(row.Content).ConfigureAwait(false);
        if (row.Place == 0)
        {
            var snapshot = await AddAsync(ImportStep.PutSnapshot, row.Id, row.Number, content.Bytes.Length).ConfigureAwait(false);
            snapshot.Int64(row.Time);
            content.Write(snapshot);
            return;
        }

        var step = await AddAsync(ImportStep.PutEvent, row.Id, row.Number, content.Bytes.Length).ConfigureAwait(false);
        step.Int64(row.Place);
        step.Int32(0);
        var start = step.Length;
        new EventRecord(content, row.Tags).Write(step);
        step.SetInt32(start - sizeof(int), step.Length - start);
    }

    public async ValueTask RemoveAsync(Row row)
    {
        var isEvent = row.Place > 0;
        var step = await AddAsync(isEvent ? ImportStep.RemoveEvent : ImportStep.RemoveSnapshot, row.Id, row.Number).ConfigureAwait(false);
        if (isEvent)
            step.Int64(row.Place);
    }

    public Task SetNumbersAsync(string id, IdSummary numbers) => SubmitAsync(ImportStep.SetNumbers, step =>
    {
        step.Text(id);
        step.Int64(numbers.Highest);
        step.Int64(numbers.Deleted);
    });

    public Task SetEventSumAsync(string id, long sum) => SubmitAsync(ImportStep.SetEventSum, step =>
    {
        step.Text(id);
        step.Int64(sum);
    });

    public async Task FlushAsync()
    {
        Send();
        while (_flying.TryDequeue(out var sent))
            await sent.ConfigureAwait(false);
    }

    private async Task<ImportState> SubmitAsync(ImportStep step, Action<ByteWriter> writeFields)
    {
        await FlushAsync().ConfigureAwait(false);
        var command = Begin();
        command.Byte((byte)step);
        writeFields(command);
        return ImportState.FromAnswer(await journal.SubmitAsync(command).ConfigureAwait(false));
    }

    /// <returns>The command, for the further fields of the step.</returns>
    private async ValueTask<ByteWriter> AddAsync(ImportStep step, string id, long number, int bytes = 0)
    {
        if (_steps == MaxSteps || _command?.Length + bytes > MaxBytes)
            Send();
        if (_flying.Count == MaxFlying)
            await _flying.Dequeue().ConfigureAwait(false);
        _command ??= Begin();
        _steps++;
        _command.Byte((byte)step);
        _command.Text(id);
        _command.Int64(number);
        return _command;
    }

    private ByteWriter Begin()
    {
        var command = JournalClient.Begin(JournalRequest.Import);
        command.Int64(token);
        return command;
    }

    private void Send()
    {
        if (_command is not null)
            _flying.Enqueue(journal.SubmitAsync(_command));
        (_command, _steps) = (null, 0);
    }
}
