// Uses an option of S3 that is not simulated.
export async function write(key, value) {
  await fetch(`http://aws:4566/data/${key}`, {
    method: "PUT",
    body: value,
    headers: { "x-amz-object-lock-mode": "COMPLIANCE" },
  });
}

export async function read(key) {
  const response = await fetch(`http://aws:4566/data/${key}`);
  return response.ok ? response.text() : null;
}
