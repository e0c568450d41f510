// These tests mostly wait for sockets and timers. So two cores are enough for four classes at a time.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
