// These tests mostly wait for their nodes, so more of them run at a time than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
