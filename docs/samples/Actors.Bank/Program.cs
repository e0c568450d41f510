using Actors.Bank;

if (args is ["payments"])
{
    await MockPaymentService.Create(port: 4087, seed: 1).RunAsync();
    return 0;
}

if (args is not [("n1" or "n2" or "n3") and var node, var folder, .. ([] or ["--restore"]) and var rest])
{
    await Console.Error.WriteLineAsync("write: n1|n2|n3 FOLDER [--restore], or: payments");
    return 2;
}

await BankNode.RunAsync(node, folder, firstPort: 4081, restores: rest.Length > 0);
return 0;
