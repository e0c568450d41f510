namespace Actors.Hosting.Http.Page;

/// <summary>What the page needs to know of an <c>actors up</c> that runs this node. Only the tool has this service.</summary>
internal interface IUpCluster
{
    /// <summary>The nodes with their base URLs and data folders. Empty for a node that was started in another way.</summary>
    IReadOnlyList<(string Name, string Http, string Folder)> Nodes { get; }

    /// <summary>What a person does to this node to see what happens, as the page gets it.</summary>
    object Trial { get; }

    /// <summary>The state of the processes and the writer, as the page gets it. Null without <c>up</c>.</summary>
    object? State();
}
