import{e as o,f as r}from"./chunk-CMWHCYPA.js";import"./chunk-QRYS6Z5D.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
