using Actors.Storage;
using CsCheck;

namespace Actors.Tests.StorageTests;

public class PagedListTests
{
    [Fact]
    public void The_list_and_its_copies_behave_like_plain_lists() =>
        Gen.Select(Gen.Int[0, 3], Gen.Select(Gen.Int[0, 6], Gen.Int[0, 99], Gen.Int[0, 99]).Array[0, 100]).Sample((pageBits, steps) =>
        {
            var (list, model, next) = (new PagedList<int>(pageBits), new List<int>(), 0);
            foreach (var (kind, one, other) in steps)
            {
                var from = kind == 0 ? 0 : one % (model.Count + 1);
                var to = kind == 1 ? model.Count : from + other % (model.Count - from + 1);
                if (kind <= 2)
                {
                    list.Remove(from, to);
                    model.RemoveRange(from, to - from);
                }
                else if (kind == 3)
                {
                    var original = list;
                    (list, model) = (list.Copy(from, to), model[from..to]);
                    original.Insert(0, -1);
                }
                else
                {
                    for (var i = 0; i < other % 20; i++)
                    {
                        list.Insert(to + i, ++next);
                        model.Insert(to + i, next);
                    }
                }

                Assert.Equal(model, Enumerable.Range(0, list.Count).Select(i => list[i]));
            }
        });
}
