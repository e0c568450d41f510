using Actors.Bank;

if (args is not [("n1" or "n2" or "n3") and var node, var folder, .. ([] or ["--restore"]) and var rest])
{
    await Console.Error.WriteLineAsync("write: n1|n2|n3 FOLDER [--restore]");
    return 2;
}

await BankNode.RunAsync(node, folder, firstPort: 4081, restores: rest.Length > 0);
return 0;
