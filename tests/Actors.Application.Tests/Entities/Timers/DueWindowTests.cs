using Actors.EntityRuntime;

namespace Actors.Application.Tests.Durable;

public sealed class DueWindowTests
{
    private static readonly Task Done = Task.CompletedTask;

    private readonly DueWindow _window = new(places: 3);
    private readonly Task _never = new TaskCompletionSource().Task;

    [Fact]
    public async Task While_all_work_is_slow_new_work_starts_only_as_fast_as_it_ends()
    {
        var queue = new Queue<TaskCompletionSource>();
        for (var started = 0; started < 20; started++)
        {
            var place = _window.WaitForPlaceAsync();
            Assert.Equal(started < 3, place.IsCompleted);
            if (!place.IsCompleted)
                queue.Dequeue().SetResult();
            await place;

            var work = new TaskCompletionSource();
            queue.Enqueue(work);
            _window.Add(work.Task, endedOrSlow: Done);
        }
    }

    [Fact]
    public void Stuck_work_leaves_its_place_when_later_work_has_ended()
    {
        _window.Add(_never, endedOrSlow: Done);
        _window.Add(_never, endedOrSlow: Done);
        _window.Add(Done, Done);

        Assert.Equal(3, FillPlaces());
    }

    [Fact]
    public async Task Overtaken_work_keeps_its_place_until_it_is_slow()
    {
        var slow = new TaskCompletionSource();
        _window.Add(_never, slow.Task);
        _window.Add(Done, Done);
        _window.Add(_never, _never);
        await _window.WaitForPlaceAsync();
        _window.Add(_never, _never);

        var place = _window.WaitForPlaceAsync();
        Assert.False(place.IsCompleted);
        slow.SetResult();

        await place;
    }

    private int FillPlaces()
    {
        var count = 0;
        for (; _window.WaitForPlaceAsync().AsTask().IsCompleted; count++)
            _window.Add(_never, _never);
        return count;
    }
}
