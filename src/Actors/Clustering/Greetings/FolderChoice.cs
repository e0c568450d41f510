using Actors.Storage;

namespace Actors.Clustering;

/// <summary>An operator's choice between two data folders of one node.</summary>
internal static class FolderChoice
{
    /// <summary>Lets the folder take its node's name, when no other process has it. False for a folder without a cluster.</summary>
    /// <param name="folder">The store of a node that does not run.</param>
    public static bool TryChoose(IStore folder)
    {
        var store = new RootStore(folder);
        if (store.Get(RootStore.Identity, ClusterIdentity.Read) is null)
            return false;
        store.Delete(RootStore.Refusal);
        store.Put(RootStore.Chosen, w => w.Bool(true));
        store.Put(RootStore.OnlyAddress, w => w.Text(""));

        // These rows may have come from the root of clones. The node reads them again.
        store.Delete(RootStore.Cursor);
        foreach (var row in store.All(RootStore.Rows, RootRow.Read))
            store.Delete(RootStore.Rows + row.Key);
        folder.Write(store.TakeWrites(), sync: true);
        return true;
    }
}
