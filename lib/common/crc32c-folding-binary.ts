/** Generated from crc32c-folding.wat by `npm run generate`. Do not edit. */
export const foldingBase64 =
  'AGFzbQEAAAABBwFgA39/fwADAgEABQQBAQEBBxECBm1lbW9yeQIABGZvbGQAAApCAUAAA0AgASAB/QAEACAA/QAEnCP9USAA/QAEvxUgAP0ABAD9Uf1R/QsEACAAQRBqIQAgAUEQaiEBIAEgAkkNAAsL'
